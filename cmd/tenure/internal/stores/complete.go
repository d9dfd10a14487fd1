package stores

import (
	"cmp"
	"os"
	"strings"
	"unicode"

	"github.com/spf13/cobra"
)

// Typeable reports whether name is safe to offer as a shell completion. The parameter begun is the prefix that the user has typed. Names in
// the store come from other people, and a shell could execute parts of a name that contains special characters. The completion scripts
// quote some of the text that they insert, but not the common prefix of several names.
func Typeable(name, begun string) bool {
	if strings.HasPrefix(name, "-") && begun == "" {
		return false // a name with a leading dash must follow "--"
	}
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_./:@+,=%", r)
	}
	return name != "" && !strings.ContainsFunc(name, special)
}

var localCompletion = cobra.CompletionWithDesc(Local, "a file of this user on this host")

// CompleteStore completes the URL of a store. It also completes file names after "sqlite:", because
// shells do not.
func CompleteStore(begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
	var all []cobra.Completion
	if path, ok := strings.CutPrefix(begun, "sqlite:"); ok {
		for _, file := range filesFrom(path) {
			all = append(all, "sqlite:"+file)
		}
	}
	if begun != "" && strings.HasPrefix(Local, begun) { // a whole URL, so the shell may add a space
		return []cobra.Completion{localCompletion}, cobra.ShellCompDirectiveNoFileComp
	}
	if begun == "" {
		all = append(all, localCompletion)
	}
	for _, form := range []struct{ scheme, what string }{
		{"sqlite:", "a file, for members on one host"},
		{"postgres://", "a PostgreSQL database"},
		{"mysql://", "a MySQL or MariaDB database"},
		{"s3://", "an S3 bucket: BUCKET/NAME"},
		{"kube://", "the API server of a Kubernetes cluster"},
		{"redis://", "a Redis server, cluster or sentinel: HOST/?name=NAME"},
		{"rediss://", "the same over TLS"},
		{"redis+unix://", "a Redis server on a Unix socket: /PATH?name=NAME"},
		{"valkey://", "a Valkey server, cluster or sentinel: HOST/?name=NAME"},
		{"valkeys://", "the same over TLS"},
		{"nats://", "a NATS cluster with JetStream"},
		{"consul://", "Consul's key-value store"},
		{"consuls://", "the same over TLS"},
		{"etcd://", "an etcd cluster, for members on many hosts"},
		{"etcds://", "the same over TLS"},
	} {
		if strings.HasPrefix(form.scheme, begun) && form.scheme != begun {
			all = append(all, cobra.CompletionWithDesc(form.scheme, form.what))
		}
	}
	return all, cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp // the user still has to type the rest of the URL
}

// filesFrom returns the files and directories whose paths start with the given prefix.
func filesFrom(begun string) (all []string) {
	slash := strings.LastIndexByte(begun, '/') + 1
	folder, first := begun[:slash], begun[slash:]
	entries, _ := os.ReadDir(cmp.Or(folder, ".")) // no entries if the directory cannot be read
	for _, e := range entries {
		path := folder + e.Name()
		if e.IsDir() {
			path += "/"
		}
		hidden := strings.HasPrefix(e.Name(), ".") && !strings.HasPrefix(first, ".")
		if strings.HasPrefix(path, begun) && !hidden && Typeable(path, begun) {
			all = append(all, path)
		}
	}
	return all
}
