package agent

import "testing"

func TestAHeartbeatMustFitItsTTL(t *testing.T) {
	t.Parallel()
	for _, first := range []string{`{"op":"lead","v":1,"election":"n"`, `{"op":"once","v":1,"job":"n","every_ms":60000`} {
		for fields, valid := range map[string]bool{
			`,"ttl_ms":9000,"heartbeat_ms":3000}`: true,
			`,"ttl_ms":9000,"heartbeat_ms":3001}`: false,
			`,"heartbeat_ms":3000}`:               true,
			`,"heartbeat_ms":3}`:                  false,
			`,"heartbeat_ms":-1}`:                 false,
			`,"heartbeat_ms":1e300}`:              false,
		} {
			if _, refused := parse([]byte(first + fields)); (refused == nil) != valid {
				t.Errorf("%s: %v", first+fields, refused)
			}
		}
	}
}
