package regstore

import (
	"bytes"
	"compress/zlib"
	"fmt"
	"io"
	"sync"
)

// maxExpanded limits the fields of a compressed book, so that a bad value cannot exhaust the memory of all members.
const maxExpanded = 4 << 20

// compressors are reused, because each takes about a megabyte.
var compressors = sync.Pool{New: func() any { return zlib.NewWriter(nil) }}

// compress turns a value of format 1 into one of format 2.
func compress(plain []byte) []byte {
	out := bytes.NewBuffer(appendNumber([]byte(magic), compressedFormat))
	fields := plain[out.Len():]
	w := compressors.Get().(*zlib.Writer)
	defer compressors.Put(w)
	w.Reset(out)
	_, _ = w.Write(fields) // a buffer has no errors
	_ = w.Close()
	return out.Bytes()
}

// expand returns the fields in a zlib stream.
func expand(stream []byte) ([]byte, error) {
	in := bytes.NewReader(stream)
	r, err := zlib.NewReader(in)
	if err != nil {
		return nil, errCorrupt
	}
	fields, err := io.ReadAll(io.LimitReader(r, maxExpanded+1))
	if len(fields) > maxExpanded {
		return nil, fmt.Errorf("%w (it expands beyond the limit of %d bytes)", errCorrupt, maxExpanded)
	}
	if err != nil || in.Len() > 0 {
		return nil, errCorrupt
	}
	return fields, nil
}
