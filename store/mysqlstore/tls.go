package mysqlstore

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/tenure-go/tenure/internal/secrets/credentials"
	"github.com/tenure-go/tenure/store/internal/urlparams"
)

// tlsMode is a value of the mysql client's --ssl-mode option.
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

// tlsSwitches maps the URL parameters that various MySQL clients use to configure TLS, and their values, to a tlsMode. Names and values are
// normalized by paramKey.
var tlsSwitches = map[string]map[string]tlsMode{
	"sslmode":             {"disabled": disabled, "preferred": preferred, "required": required, "verifyca": verifyCA, "verifyidentity": verifyIdentity},
	"sslaccept":           {"strict": verifyIdentity, "acceptinvalidcerts": required},                                  // used by Prisma
	"tls":                 {"true": verifyIdentity, "false": disabled, "skipverify": required, "preferred": preferred}, // Go driver
	"ssl":                 onOff(verifyIdentity, disabled),                                                             // Node.js; see parseNodeTLS
	"usessl":              onOff(required, disabled),
	"ssldisabled":         onOff(disabled, preferred),
	"sslverifycert":       onOff(verifyCA, required),
	"sslverifyidentity":   onOff(verifyIdentity, required),
	"sslverifyservercert": onOff(verifyIdentity, required),
	"sslcheckhostname":    onOff(verifyIdentity, verifyCA),
}

// valuesOf lists the valid values of the TLS parameter key, in their usual spelling, for error messages.
func valuesOf(key string) string {
	values := strings.Join(slices.Sorted(maps.Keys(tlsSwitches[key])), ", ")
	if key == "sslmode" {
		return strings.ToUpper(strings.ReplaceAll(values, "verify", "verify_"))
	}
	return strings.NewReplacer("acceptinvalidcerts", "accept_invalid_certs", "skipverify", "skip-verify").Replace(values)
}

// parseNodeTLS parses the JSON object that Node.js clients accept as the ssl parameter. It rejects unknown fields, because ignoring one
// could weaken security.
func parseNodeTLS(text string) (mode tlsMode, minVersion uint16, err error) {
	fields := struct {
		RejectUnauthorized *bool  `json:"rejectUnauthorized"`
		VerifyIdentity     *bool  `json:"verifyIdentity"`
		MinVersion         string `json:"minVersion"`
	}{MinVersion: "TLSv1.2"}
	d := json.NewDecoder(strings.NewReader(text))
	d.DisallowUnknownFields()
	if strings.HasPrefix(text, "{") && json.Valid([]byte(text)) && d.Decode(&fields) == nil {
		minVersion = map[string]uint16{"TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13}[fields.MinVersion]
	}
	is := func(field *bool, value bool) bool { return field != nil && *field == value }
	switch {
	case minVersion == 0:
		return 0, 0, errors.New(`invalid parameter "ssl": want true, false, or JSON such as {"rejectUnauthorized":true} (with its quotes); ` +
			`the only other JSON fields are verifyIdentity and minVersion (TLSv1.2 or TLSv1.3); to specify certificates, use cacert=FILE, cert=FILE and certkey=FILE`)
	case is(fields.RejectUnauthorized, false) && !is(fields.VerifyIdentity, true):
		return required, minVersion, nil
	case is(fields.VerifyIdentity, false):
		return verifyCA, minVersion, nil
	}
	return verifyIdentity, minVersion, nil
}

// modeOf returns the strictest mode that the parameters ask for.
func modeOf(params map[string]string) (tlsMode, error) {
	mode, _, _ := parseNodeTLS(params["ssl"]) // 0 unless ssl is a JSON object; parseParams has already rejected invalid ones
	off := false
	for key, values := range tlsSwitches {
		asked := values[paramKey(params[key])]
		mode, off = max(mode, asked), off || asked == disabled
	}
	ca, cert, key := certificates(params)
	switch {
	case off && (mode > preferred || ca+cert+key != ""):
		return 0, errors.New("one parameter turns TLS off, but another requires TLS: remove one of them")
	case off:
		return disabled, nil
	case mode == required && ca != "": // MySQL's own client silently ignores the CA
		return 0, errors.New("cacert (or ssl-ca) would be ignored and any server accepted, because a setting such as ssl-mode=REQUIRED or " +
			"useSSL=true asks only for encryption: set ssl-mode=VERIFY_IDENTITY or VERIFY_CA, or remove cacert")
	case mode <= preferred && ca != "":
		return verifyIdentity, nil
	case mode <= preferred && cert+key != "":
		return required, nil
	}
	return cmp.Or(mode, preferred), nil
}

// certificates returns the CA, certificate and key files for TLS. A certificate without a key or CA is taken to be the CA, because that is
// how Prisma URLs use sslcert.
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
	ca, cert, key := certificates(u.params)
	t, err := urlparams.TLS(ca, cert, key)
	if err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(conf.Addr)                           // empty for a Unix socket
	t.ServerName, t.InsecureSkipVerify = cmp.Or(host, "localhost"), true // VerifyConnection below replaces the standard check
	if u.mode >= verifyCA {
		trusting := credentials.Trusting(t, ca)
		t.VerifyConnection = func(s tls.ConnectionState) error {
			if err := verify(s.PeerCertificates, trusting(), u.mode); err != nil {
				return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
			}
			return nil
		}
	}
	if _, version, err := parseNodeTLS(u.params["ssl"]); err == nil {
		t.MinVersion = version
	}
	conf.TLS, conf.AllowFallbackToPlaintext = t, u.mode == preferred
	return nil
}

var errOnlyTheName = errors.New("the certificate's authority is trusted")

// verify checks the certificate chain, and then the host name. Package tls checks the name first, so its error does not reveal whether
// ssl-mode=VERIFY_CA would have worked.
func verify(chain []*x509.Certificate, t *tls.Config, mode tlsMode) error {
	opts := x509.VerifyOptions{Roots: t.RootCAs, Intermediates: x509.NewCertPool()}
	for _, cert := range chain[1:] {
		opts.Intermediates.AddCert(cert)
	}
	if _, err := chain[0].Verify(opts); err != nil {
		return err
	}
	if err := chain[0].VerifyHostname(t.ServerName); err != nil && mode == verifyIdentity {
		return fmt.Errorf("%w, but %w", errOnlyTheName, err)
	}
	return nil
}

// untrusted reports whether err means that the server's certificate failed verification, or that the server does not offer the required
// TLS.
func untrusted(err error) bool {
	_, failed := errors.AsType[*tls.CertificateVerificationError](err)
	return failed || errors.Is(err, mysql.ErrNoTLS)
}

// trustHelp returns two pieces of advice for a TLS verification error: how to fix it, and the strictest ssl-mode that would accept the
// server as it is.
func trustHelp(err error) (help, weaker string) {
	const (
		orMode    = "; or replace the URL's TLS mode with ssl-mode="
		unchecked = orMode + "REQUIRED and remove cacert, which encrypts but accepts any server"
	)
	switch invalid, ok := errors.AsType[x509.CertificateInvalidError](err); {
	case errors.Is(err, mysql.ErrNoTLS):
		return "; give the server a certificate", ", or remove the TLS parameters from the URL"
	case errors.Is(err, errOnlyTheName):
		return "; connect to a name that the certificate lists", orMode + "VERIFY_CA, which checks only the authority"
	case ok && invalid.Reason == x509.Expired:
		return "; renew the certificate, and check this host's clock", unchecked
	}
	return "; the server's certificate must come from an authority in cacert=FILE, and match the URL's host name", unchecked
}
