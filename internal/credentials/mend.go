package credentials

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"os"
)

// The clients of some stores read certificate files themselves, and understand only plain PEM. The
// functions in this file convert other files for those clients. They return nil for a file that the
// client should read itself: one that is plain, missing, or a pipe.

// MendAuthorities returns the certificates of a file as plain PEM, or nil if it needs no conversion.
func MendAuthorities(file string) ([]byte, error) {
	if !regular(file) {
		return nil, nil
	}
	certs, err := Certificates(file)
	if err != nil {
		return nil, err
	}
	plain := x509.NewCertPool()
	if data, err := os.ReadFile(file); err == nil && plain.AppendCertsFromPEM(data) && plain.Equal(Pool(certs)) {
		return nil, nil
	}
	var text []byte
	for _, cert := range certs {
		text = appendCertificate(text, cert.Raw)
	}
	return text, nil
}

// MendPair returns a certificate and its key as plain PEM, or nil if their files need no conversion.
func MendPair(certFile, keyFile string) (cert, key []byte, err error) {
	if !regular(certFile) || !regular(keyFile) {
		return nil, nil, nil
	}
	pair, err := Pair(certFile, keyFile)
	if err != nil {
		return nil, nil, err
	}
	if plain, err := tls.LoadX509KeyPair(certFile, keyFile); err == nil && len(plain.Certificate) == len(pair.Certificate) {
		return nil, nil, nil
	}
	for _, der := range pair.Certificate {
		cert = appendCertificate(cert, der)
	}
	der, err := x509.MarshalPKCS8PrivateKey(pair.PrivateKey)
	if err != nil {
		return nil, nil, err
	}
	return cert, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

func appendCertificate(text, der []byte) []byte {
	return append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
}
