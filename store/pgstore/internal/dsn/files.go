package dsn

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/jackc/pgservicefile"

	"github.com/tenure-go/tenure/internal/secrets/credentials"
)

// files are the files that pgx reads for an address. They need not exist.
type files struct {
	authorities, cert, key, passwords, services string

	host, hostaddr string // the parameters host and hostaddr; a host in the URL itself is not included

	service         *pgservicefile.Service // nil if no service is named, or the service file doesn't have it
	convertServices bool                   // pgx cannot read the service file as it is
}

// filesOf returns the files that pgx will read for an address. pgx doesn't expose them, so this repeats its search. In order of precedence,
// a setting comes from the address, the service, the environment, or the home directory.
func filesOf(address string) (f files) {
	sources, defaults := []map[string]string{paramsOf(address)}, defaultFiles()
	setting := func(name, variable string) string {
		for _, source := range sources {
			if value, given := source[name]; given {
				return value
			}
		}
		return cmp.Or(os.Getenv(variable), defaults[name])
	}
	if name := setting("service", "PGSERVICE"); name != "" {
		f.services = setting("servicefile", "PGSERVICEFILE")
		text, converted := credentials.MendText(f.services)
		all, err := pgservicefile.ParseServicefile(bytes.NewReader(text))
		if err == nil { // otherwise pgx reports the error
			f.convertServices = converted
			f.service, err = all.GetService(name)
		}
		if err != nil {
			return f // the other files are unknown
		}
		sources = append(sources, f.service.Settings)
	}
	f.host, f.hostaddr = setting("host", "PGHOST"), setting("hostaddr", "")
	f.cert, f.key, f.passwords = setting("sslcert", "PGSSLCERT"), setting("sslkey", "PGSSLKEY"), setting("passfile", "PGPASSFILE")
	if name := setting("sslrootcert", "PGSSLROOTCERT"); name != "system" { // "system" means the operating system's CAs, and is not a file
		f.authorities = name
	}
	return f
}

// defaultFiles returns the default paths in the user's home directory, keyed by the name of the setting.
func defaultFiles() map[string]string {
	home, err := os.UserHomeDir()
	if err != nil {
		return nil
	}
	dir, passwords := filepath.Join(home, ".postgresql"), filepath.Join(home, ".pgpass")
	if runtime.GOOS == "windows" {
		dir = filepath.Join(os.Getenv("APPDATA"), "postgresql")
		passwords = filepath.Join(dir, "pgpass.conf")
	}
	return map[string]string{
		"passfile":    passwords,
		"servicefile": filepath.Join(home, ".pg_service.conf"),
		"sslrootcert": filepath.Join(dir, "root.crt"),
		"sslcert":     filepath.Join(dir, "postgresql.crt"),
		"sslkey":      filepath.Join(dir, "postgresql.key"),
	}
}

func (f files) all() []string {
	return []string{f.authorities, f.cert, f.key, f.passwords, f.services}
}

// checkSizes returns an error if a file is too large, because pgx would read it without a limit.
func (f files) checkSizes() error {
	for _, name := range f.all() {
		if info, err := os.Stat(name); err == nil && info.Size() > credentials.MaxFile {
			return fmt.Errorf("%s has more than %d bytes; use another file", name, credentials.MaxFile)
		}
	}
	return nil
}

// isPipe reports whether a file is a pipe or another special file, where a second read could block.
func isPipe(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.Mode().IsRegular() && name != os.DevNull
}

// NamesPipe reports whether one of the files of an address can be read only once.
func NamesPipe(address string) bool { return slices.ContainsFunc(filesOf(address).all(), isPipe) }
