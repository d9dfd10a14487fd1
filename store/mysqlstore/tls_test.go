package mysqlstore

import (
	"strings"
	"testing"
)

func TestIgnoredCACertIsRefused(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]bool{
		"cacert=ca.pem&ssl-mode=REQUIRED":                   true,
		"ssl-ca=ca.pem&useSSL=true":                         true,
		"cacert=ca.pem&tls=skip-verify":                     true,
		"sslcert=ca.pem&sslaccept=accept_invalid_certs":     true,
		"cacert=ca.pem":                                     false,
		"cacert=ca.pem&ssl-mode=PREFERRED":                  false,
		"cacert=ca.pem&useSSL=true&ssl-mode=VERIFY_CA":      false,
		"ssl-mode=REQUIRED":                                 false,
		"ssl-mode=REQUIRED&cert=client.pem&certkey=key.pem": false,
	} {
		_, err := parseURL("mysql://db/shop?" + query)
		if (err != nil) != want || want && !strings.Contains(err.Error(), "VERIFY_CA") {
			t.Errorf("%s: got %v, want a refusal: %v", query, err, want)
		}
	}
}
