//go:build unix

package rotations

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/internal/testenv/natstest"
)

// nats runs in operator mode, which files of credentials need. Each store has an account, and a user's secret is its key.
func nats(t *testing.T, certs *testenv.Certs) server {
	s := natstest.New(t, 1, "")[0]
	operator, system := newKey('O', "operator"), newKey('A', "system")
	accounts := map[string]object{"system": {"type": "account"}}
	revokeKey := func(l login) {
		accounts[l.store]["revocations"] = object{newKey('U', l.secret).public: time.Now().Unix()}
	}
	return server{
		create: func(l login) {
			accounts[l.store] = object{"type": "account", "limits": object{
				"subs": -1, "data": -1, "payload": -1, "conn": -1, "imports": -1, "disk_storage": -1, "streams": -1, "consumer": -1,
			}}
		},
		remove: revokeKey,
		revoke: func(l login) {
			accounts[l.store]["default_permissions"] = object{"pub": object{"deny": []string{"$KV.>"}}}
		},
		setSecret: func(old, _ login) { revokeKey(old) },
		reload: func() {
			tokens := object{}
			for name, claims := range accounts {
				key := newKey('A', name)
				tokens[key.public] = operator.sign(t, key, name, claims)
			}
			testenv.Check(t, s.Configure(fmt.Sprintf(
				"operator: %q\nsystem_account: %q\nresolver: MEMORY\nresolver_preload: %s\ntls {ca_file: %q, cert_file: %q, key_file: %q, verify: true, timeout: 30}",
				operator.sign(t, operator, "operator", object{"type": "operator"}), system.public, toJSON(t, tokens), certs.CA, certs.Server, certs.ServerKey)))
			restart(t, s)
		},
		client: func(home string, l login) settings {
			user := newKey('U', l.secret)
			token := newKey('A', l.store).sign(t, user, l.user, object{"type": "user", "subs": -1, "data": -1, "payload": -1})
			const block = "-----BEGIN %s-----\n%s\n------END %[1]s------\n\n"
			file := write(t, home+"/nats.creds", fmt.Sprintf(block, "NATS USER JWT", token)+fmt.Sprintf(block, "USER NKEY SEED", user.seed))
			return settings{url: "tls://" + s.Addr() + "/" + l.store + "?creds=" + file + "&"}
		},
		badLogin: "authorization violation|revoked", noRight: "permissions violation|lacks permissions",
	}
}

// nkey is a key of NATS. The root module cannot import the libraries that make keys and tokens.
type nkey struct {
	private      ed25519.PrivateKey
	public, seed string
}

// newKey derives a key from a text. kind is the first letter of operator, account or user.
func newKey(kind byte, text string) nkey {
	seed := sha256.Sum256([]byte(text))
	private, prefix := ed25519.NewKeyFromSeed(seed[:]), (kind-'A')<<3
	return nkey{private, encodeKey(private[ed25519.SeedSize:], prefix), encodeKey(seed[:], ('S'-'A')<<3|prefix>>5, prefix<<3)}
}

// encodeKey adds the checksum CRC-16/XMODEM, and returns base 32.
func encodeKey(key []byte, prefix ...byte) string {
	data := slices.Concat(prefix, key)
	var sum uint16
	for _, b := range data {
		sum ^= uint16(b) << 8
		for range 8 {
			sum = sum<<1 ^ (sum>>15)*0x1021
		}
	}
	return base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(binary.LittleEndian.AppendUint16(data, sum))
}

// sign returns a JWT.
func (k nkey) sign(t *testing.T, subject nkey, name string, claims object) string {
	claims["version"] = 2
	body := toJSON(t, object{"iss": k.public, "sub": subject.public, "name": name, "iat": time.Now().Unix(), "nats": claims})
	encode := base64.RawURLEncoding.EncodeToString
	text := encode([]byte(`{"typ":"JWT","alg":"ed25519-nkey"}`)) + "." + encode([]byte(body))
	return text + "." + encode(ed25519.Sign(k.private, []byte(text)))
}
