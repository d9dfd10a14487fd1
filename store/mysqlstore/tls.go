package mysqlstore

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/tenure-go/tenure/store/internal/urlparams"
)

// tlsMode is a value of the client's option --ssl-mode.
type tlsMode int

const (
	disabled tlsMode = iota + 1
	preferred
	required
	verifyCA
	verifyIdentity
)

func onOff(on, off tlsMode) map[string]tlsMode {
	return map[string]tlsMode{"true": on, "1": on, "false": off, "0": off}
}

// tlsSwitches are the parameters by which clients choose a mode, with their values. Both are written as by paramKey.
var tlsSwitches = map[string]map[string]tlsMode{
	"sslmode":             {"disabled": disabled, "preferred": preferred, "required": required, "verifyca": verifyCA, "verifyidentity": verifyIdentity},
	"sslaccept":           {"strict": verifyIdentity, "acceptinvalidcerts": required},                                  // Prisma
	"tls":                 {"true": verifyIdentity, "false": disabled, "skipverify": required, "preferred": preferred}, // Go
	"ssl":                 {"true": verifyIdentity, "false": disabled, `{"rejectunauthorized":true}`: verifyIdentity},  // Node
	"usessl":              onOff(required, disabled),
	"ssldisabled":         onOff(disabled, preferred),
	"sslverifycert":       onOff(verifyCA, required),
	"sslverifyidentity":   onOff(verifyIdentity, required),
	"sslverifyservercert": onOff(verifyIdentity, required),
	"sslcheckhostname":    onOff(verifyIdentity, verifyCA),
}

// valuesOf lists the values of a switch, as its client writes them.
func valuesOf(key string) string {
	values := strings.Join(slices.Sorted(maps.Keys(tlsSwitches[key])), ", ")
	if key == "sslmode" {
		return strings.ToUpper(strings.ReplaceAll(values, "verify", "verify_"))
	}
	return strings.NewReplacer("acceptinvalidcerts", "accept_invalid_certs", "skipverify", "skip-verify", "unauthorized", "Unauthorized").Replace(values)
}

// modeOf returns the strictest mode that the parameters ask for.
func modeOf(params map[string]string) (tlsMode, error) {
	var mode tlsMode
	off := false
	for key, values := range tlsSwitches {
		asked := values[paramKey(params[key])]
		mode, off = max(mode, asked), off || asked == disabled
	}
	ca, cert, key := certificates(params)
	switch {
	case off && (mode > preferred || ca+cert+key != ""):
		return 0, errors.New("one parameter switches TLS off, and another one needs it: remove one")
	case off:
		return disabled, nil
	case mode <= preferred && ca != "":
		return verifyIdentity, nil
	case mode <= preferred && cert+key != "":
		return required, nil
	}
	return cmp.Or(mode, preferred), nil
}

// certificates returns the files for TLS. In Prisma's URLs sslcert comes without a key, and names the authority.
func certificates(params map[string]string) (ca, cert, key string) {
	ca, cert, key = params[urlparams.CACert], params[urlparams.Cert], params[urlparams.CertKey]
	if ca == "" && key == "" {
		return cert, "", ""
	}
	return ca, cert, key
}

// secure sets up TLS for one host.
func (u mysqlURL) secure(conf *mysql.Config) error {
	if conf.AllowCleartextPasswords && conf.Net == "tcp" && u.mode < required {
		return errors.New("allowCleartextPasswords needs TLS: add cacert=FILE")
	}
	if u.mode == disabled || u.mode == preferred && conf.Net == "unix" {
		return nil
	}
	t, err := urlparams.TLS(certificates(u.params))
	if err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(conf.Addr) // a socket has none
	t.ServerName, t.InsecureSkipVerify = cmp.Or(host, "localhost"), u.mode < verifyIdentity
	if u.mode == verifyCA {
		t.VerifyConnection = func(s tls.ConnectionState) error {
			opts := x509.VerifyOptions{Roots: t.RootCAs, Intermediates: x509.NewCertPool()}
			for _, cert := range s.PeerCertificates[1:] {
				opts.Intermediates.AddCert(cert)
			}
			if _, err := s.PeerCertificates[0].Verify(opts); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
			}
			return nil
		}
	}
	conf.TLS, conf.AllowFallbackToPlaintext = t, u.mode == preferred
	return nil
}
