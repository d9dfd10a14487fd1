package embedded

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
)

// The layout of bbolt's pages. A page has its ID (8 bytes), kind (2), number of elements (2) and number of further pages (4). An
// element of a branch has the key's offset (4) and size (4), and a page's ID (8). That of a leaf has flags, the key's offset and size,
// and the value's size (4 each). The value of a bucket begins with the ID of its root, or with 0 if its only page follows inline.
const (
	pageHeader, pageElement, bucketHeader = 16, 16, 16
	branchPage, leafPage                  = 1, 2
	bucketFlag                            = 1
	maxPageDepth                          = 64
)

// pageChecker checks the tree of a database before bbolt follows it. Bbolt's own check ends the process on damaged pages: it panics
// or faults in a goroutine of its own, and follows a cycle until the memory is exhausted.
type pageChecker struct {
	file        io.ReaderAt
	size, count uint64 // of pages
	seen        map[uint64]bool
}

// check checks a page and all below it. Their keys must be at least low, and below high. A nil bound is none.
func (c *pageChecker) check(id uint64, low, high []byte, depth int) error {
	if id < 2 || id >= c.count { // the first two describe the file
		return invalidPage(id)
	}
	at := int64(id * c.size)
	page := make([]byte, pageHeader)
	if _, err := c.file.ReadAt(page, at); err != nil {
		return err
	}
	pages := 1 + uint32At(page, 12)
	if binary.NativeEndian.Uint64(page) != id || pages > c.count-id {
		return invalidPage(id)
	}
	for i := range pages {
		if c.seen[id+i] {
			return invalidPage(id)
		}
		c.seen[id+i] = true
	}
	page = make([]byte, pages*c.size)
	if _, err := c.file.ReadAt(page, at); err != nil {
		return err
	}
	return c.checkElements(id, page, low, high, depth)
}

func (c *pageChecker) checkElements(id uint64, page, low, high []byte, depth int) error {
	kind, count := binary.NativeEndian.Uint16(page[8:]), int(binary.NativeEndian.Uint16(page[10:]))
	if kind != leafPage && (kind != branchPage || count == 0) || pageHeader+count*pageElement > len(page) || depth > maxPageDepth {
		return invalidPage(id)
	}
	for i := count - 1; i >= 0; i-- { // each key bounds the one before it
		element := page[pageHeader+i*pageElement:]
		key, value := splitElement(element, kind)
		var err error
		switch {
		case len(key) == 0, bytes.Compare(key, low) < 0, high != nil && bytes.Compare(key, high) >= 0:
			err = invalidPage(id)
		case kind == branchPage:
			err = c.check(binary.NativeEndian.Uint64(element[8:]), key, high, depth+1)
		case uint32At(element, 0)&bucketFlag != 0:
			err = c.checkBucket(id, value, depth+1)
		}
		if err != nil {
			return err
		}
		high = key
	}
	return nil
}

func (c *pageChecker) checkBucket(id uint64, value []byte, depth int) error {
	switch {
	case len(value) >= bucketHeader && binary.NativeEndian.Uint64(value) != 0:
		return c.check(binary.NativeEndian.Uint64(value), nil, nil, depth)
	case len(value) >= bucketHeader+pageHeader:
		return c.checkElements(id, value[bucketHeader:], nil, nil, maxPageDepth) // nothing is below an inline page
	}
	return invalidPage(id)
}

// splitElement takes the rest of a page from an element on. It returns no key if the element points beyond the page.
func splitElement(element []byte, kind uint16) (key, value []byte) {
	at, keySize, valueSize := uint32At(element, 0), uint32At(element, 4), uint64(0)
	if kind == leafPage {
		at, keySize, valueSize = uint32At(element, 4), uint32At(element, 8), uint32At(element, 12)
	}
	if at+keySize+valueSize > uint64(len(element)) {
		return nil, nil
	}
	return element[at:][:keySize], element[at+keySize:][:valueSize]
}

func uint32At(b []byte, at int) uint64 { return uint64(binary.NativeEndian.Uint32(b[at:])) }

func invalidPage(id uint64) error { return fmt.Errorf("page %d is invalid", id) }
