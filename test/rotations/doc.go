// Package rotations changes credentials under running members, on real servers. It follows the steps of "Rotate credentials" in
// docs/guide/stores.md, and checks each cell of that section's table.
//
// "make round ONLY=failovers" runs it. For one store:
//
//	TENURE_SCALE=1 go test ./test/rotations -v -run TestRotations/Consul -tenure "$PWD/tenure"
package rotations
