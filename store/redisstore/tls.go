package redisstore

import (
	"crypto/tls"
	"crypto/x509"
	"net"
)

// tlsFor returns the configuration for one of the sentinels, or for the master. The certificate may list the host of that address, or
// the first host of the URL: servers often share a certificate, and sentinels name them by IP addresses.
func tlsFor(shared *tls.Config, address string) *tls.Config {
	host, _, _ := net.SplitHostPort(address) // the dial reports a bad address
	if shared == nil || shared.InsecureSkipVerify || host == shared.ServerName {
		return shared
	}
	if shared.VerifyConnection != nil || shared.VerifyPeerCertificate != nil { // the program's own checks must stay
		return shared
	}
	conf := shared.Clone()
	if net.ParseIP(host) == nil {
		conf.ServerName = host
	}
	conf.InsecureSkipVerify = true // package tls checks only one name, so VerifyConnection does its work
	conf.VerifyConnection = func(state tls.ConnectionState) error {
		chain := state.PeerCertificates // never empty for a client
		opts := x509.VerifyOptions{DNSName: host, Roots: shared.RootCAs, Intermediates: x509.NewCertPool()}
		if chain[0].VerifyHostname(shared.ServerName) == nil {
			opts.DNSName = shared.ServerName
		}
		for _, cert := range chain[1:] {
			opts.Intermediates.AddCert(cert)
		}
		if _, err := chain[0].Verify(opts); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: chain, Err: err}
		}
		return nil
	}
	return conf
}
