package urlparams

import (
	"fmt"
	"net/url"

	"github.com/tenure-go/tenure/store"
)

// Accept is the parameter with which a user accepts a server that can give two leaders unnoticed. Its only value is "data-loss".
const Accept = "accept"

// AcceptsDataLoss reports whether a URL's parameters include accept=data-loss.
func AcceptsDataLoss(params url.Values) (bool, error) {
	for _, value := range params[Accept] {
		if value != "data-loss" {
			return false, fmt.Errorf("%w: invalid parameter %q: its only value is data-loss", store.ErrInvalid, Accept+"="+value)
		}
	}
	return params.Has(Accept), nil
}
