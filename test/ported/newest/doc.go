// Package newest makes the workspace select the newest versions of the modules that only libraries import. The command's go.mod
// does that for all others.
package newest

import _ "sigs.k8s.io/controller-runtime" // for managerlead
