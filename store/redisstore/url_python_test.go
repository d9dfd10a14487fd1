package redisstore

import "testing"

func TestTheURLOfCeleryChoosesTheCheckOfTheServer(t *testing.T) {
	for value, skips := range map[string]bool{"none": true, "CERT_NONE": true, "required": false, "misspelt": false} {
		target, _, err := parseURL("rediss://h/0?ssl_cert_reqs=" + value)
		if err != nil || target.tls().InsecureSkipVerify != skips {
			t.Errorf("%s: %v; want a skipped check: %t", value, err, skips)
		}
	}
}
