package kubestore

import (
	"time"

	"golang.org/x/oauth2"

	"github.com/tenure-go/tenure/internal/credentials"
)

// tokenFile is the name of a file with a bearer token.
type tokenFile string

// Token reads the file. The client calls it again after a minute, or when the API server refuses the token.
func (f tokenFile) Token() (*oauth2.Token, error) {
	token, err := credentials.Token(string(f))
	if err != nil {
		return nil, err
	}
	return &oauth2.Token{AccessToken: token, Expiry: time.Now().Add(time.Minute)}, nil
}
