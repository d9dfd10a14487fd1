package peer

import (
	"bytes"
	"crypto/ecdh"
	"encoding/hex"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/format/keyspace"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store"
)

// Members of the last release send and expect this record and these packets, here from "a" to "b". Changing them would break a rolling
// upgrade.
const releasedRecord = `{"v":1,"member":"a","address":"127.0.0.1:7000","host":"host","key":"BJovn3mXp/qyRTwAK4vcCP5Mi2IhzmifdxwO6QZ+DgOTJvWqGL4+c2W41cwAMUxo2JiS6l7KgeVv7+DFmqLxMm4="}`

// Each packet has three lines: the header, the message and the HMAC.
var releasedPackets = map[Kind]string{
	Ping: "0189368de13172bddac218884584cc1e174fe55050350a82b775fd172e622170da000000000000000b" +
		"010101020304050607080000000000000009000000000000000a00000000b2d05e003f847ae147ae147b0000000df84758000000000077359400000000003b9aca00" +
		"ba60dac236ea76418041bf3c0f2925d1b41e36b18060b6a45e434dbc3773ece2",
	Answer: "0189368de13172bddac218884584cc1e174fe55050350a82b775fd172e622170da000000000000000b" +
		"020101020304050607080000000000000009000000000000000a00000000b2d05e003f847ae147ae147b0000000df84758000000000077359400000000003b9aca00" +
		"c6687bb4262e0fbb8904987b7bcf733a5b8dfca94e71fb685c346166b1202025",
	Release: "0189368de13172bddac218884584cc1e174fe55050350a82b775fd172e622170da000000000000000b" +
		"030101020304050607080000000000000009000000000000000a00000000b2d05e003f847ae147ae147b0000000df84758000000000077359400000000003b9aca00" +
		"e68e8b7a7ed28be5acb4713743d8e45dbb5b46e5fc04bc34d194932c017cf374",
	Resign: "0189368de13172bddac218884584cc1e174fe55050350a82b775fd172e622170da000000000000000b" +
		"040101020304050607080000000000000009000000000000000a00000000b2d05e003f847ae147ae147b0000000df84758000000000077359400000000003b9aca00" +
		"174d7419a3d7ff01adc1870ab6fc0a74083875696691c53844517786cabaf6db",
	Prompt: "0189368de13172bddac218884584cc1e174fe55050350a82b775fd172e622170da000000000000000b" +
		"050101020304050607080000000000000009000000000000000a00000000b2d05e003f847ae147ae147b0000000df84758000000000077359400000000003b9aca00" +
		"164f0d8958193da1950e0d936ac9b04b1a3ed50d30ee3868f72d4cdcdcb4e947",
}

// fixedStation has no socket, and a private key that repeats the one letter of its name.
func fixedStation(t *testing.T, letter string) *station {
	private, err := ecdh.P256().NewPrivateKey(bytes.Repeat([]byte(letter), 32))
	testenv.Check(t, err)
	key := private.PublicKey().Bytes()
	self := Peer{Format: format, ID: idOf(key), Member: letter, Address: netip.MustParseAddrPort("127.0.0.1:7000"), Host: "host", Key: key}
	return &station{Endpoint: &Endpoint{Self: self, private: private, unknown: func() {}, known: map[ID]*knownPeer{}}}
}

// The bytes depend on the layout, the numbers of the kinds, the identities, the key of the pair and the HMAC.
func TestReleasedPacketsStay(t *testing.T) {
	a, b := fixedStation(t, "a"), fixedStation(t, "b")
	introduce(a, b)
	for kind, text := range releasedPackets {
		m := Message{
			Kind: kind, Appointed: true, Lease: 0x0102030405060708, Nonce: 9, Seq: 10,
			Timeout: 3 * time.Second, Drift: 0.01, TTL: time.Minute, Heartbeat: 2 * time.Second, Stale: time.Second,
		}
		released, err := hex.DecodeString(text)
		if sent := a.sealFor(b, packet{Format: format, To: b.Self.ID, From: a.Self.ID, Counter: 11, Message: m}); err != nil || !bytes.Equal(sent, released) {
			t.Errorf("kind %d is sent as %x, want %s", kind, sent, text)
		}
		var got []Received
		b.deliver = func(r Received) { got = append(got, r) }
		if p, ok := parse(released); ok {
			b.receive(p, released, a.Self.Address)
		}
		if want := []Received{{a.Self.ID, m}}; !slices.Equal(got, want) {
			t.Errorf("kind %d arrives as %+v, want %+v", kind, got, want)
		}
	}
}

func TestReleasedKeysStay(t *testing.T) {
	op := Op{Lease: 0x0102030405060708, Nonce: 9}
	read, ok := decode(store.Entry{Key: op.Record(), Value: []byte(releasedRecord)})
	if !ok {
		t.Error("the released record is refused")
	}
	for _, c := range []struct{ got, want string }{
		{op.Record(), "peers/0102030405060708"},
		{op.Key(), "deputies/0102030405060708/0000000000000009"},
		{endedKey(op.Lease), "deputies/0102030405060708/ended"},
		{string(keyspace.Encode(keyspace.NewAppointment("b"))), `{"v":1,"deputy":"b"}`},
		{string(keyspace.Encode(fixedStation(t, "a").Self)), releasedRecord},
		{string(keyspace.Encode(read)), releasedRecord},
	} {
		if c.got != c.want {
			t.Errorf("got %s, want %s", c.got, c.want)
		}
	}
}
