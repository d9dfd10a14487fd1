// Package pods tests the release's image and every manifest under a real kubelet. Run "make pods".
//
// The tests run in the network of one cluster, which ./cluster starts. Each has a namespace that enforces the Pod Security level
// "restricted". The program ./app reports its work to them, so they see each pause and each overlap.
//
// The cluster has one node, and no test uses a stand-in for another. "make round ONLY=faults" tests failed nodes, with
// plain processes in network namespaces.
package pods
