package kubestore

import (
	"k8s.io/client-go/rest"

	"github.com/tenure-go/tenure/internal/credentials"
)

// mendCertificates replaces files that are not plain PEM with their converted content. The client
// goes on reading plain files itself, and so notices when they are renewed.
func mendCertificates(conf *rest.TLSClientConfig) (err error) {
	if len(conf.CAData) == 0 {
		if conf.CAData, err = credentials.MendAuthorities(conf.CAFile); err != nil {
			return err
		}
	}
	if len(conf.CertData)+len(conf.KeyData) == 0 {
		conf.CertData, conf.KeyData, err = credentials.MendPair(conf.CertFile, conf.KeyFile)
	}
	return err
}
