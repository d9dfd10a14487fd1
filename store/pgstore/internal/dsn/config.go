// Package dsn turns a PostgreSQL URL or list of settings into a pgx configuration. It fills the gaps between pgx and other clients, so that
// a connection string that works in psql or an application also works here. It reads the files that the string names, but opens no
// connection.
package dsn

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/jackc/pgpassfile"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/internal/secrets/credentials"
)

// Parse is like pgxpool.ParseConfig, but knows more parameters, and also reads files with a byte-order mark, in UTF-16, or in DER.
func Parse(address string) (*pgxpool.Config, error) {
	address, err := forLibpq(address)
	if err != nil {
		return nil, err
	}
	c := conversion{address: address, files: filesOf(address)}
	if err := c.files.checkSizes(); err != nil {
		return nil, err
	}
	if c.files.hostaddr != "" && c.files.host == "" && !urlWithHost.MatchString(address) {
		c.set("host", c.files.hostaddr) // without a host, pgx would use a Unix socket and no TLS
	}
	defer c.removeCopies()
	// Report a bad file only if pgx also fails. pgx may not need the file, or may have the passphrase for the key.
	bad := cmp.Or(c.service(), c.authorities(), c.pair(), c.passwords())
	conf, err := parsePool(c.address)
	if err != nil {
		err = withoutAddress(err)
		bad = cmp.Or(adviceFor(err), bad)
		if bad != nil {
			err = fmt.Errorf("%w; %w", err, bad)
		}
		return nil, err
	}
	if errors.Is(bad, errNoCopy) { // pgx may have silently skipped part of the unconverted file
		return nil, bad
	}
	for _, add := range c.secrets {
		add(&conf.ConnConfig.Config)
	}
	return conf, applyLeftovers(conf.ConnConfig)
}

// conversion rewrites an address so that pgx never has to read a file in an encoding that it doesn't support. Converted files are written
// to temporary copies, but secrets stay in memory, and are added to the configuration after parsing.
type conversion struct {
	address string
	files   files
	copies  []string               // temporary files
	secrets []func(*pgconn.Config) // each adds a secret to the parsed configuration
}

func (c *conversion) set(param, value string) { c.address = WithParam(c.address, param, value) }

var errNoCopy = errors.New("cannot convert")

// useCopy sets a parameter to a temporary file with the converted content of the original.
func (c *conversion) useCopy(param, original string, content []byte) error {
	file, err := os.CreateTemp("", "tenure-"+param+"-")
	if err == nil {
		c.copies = append(c.copies, file.Name())
		_, err = file.Write(content)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return fmt.Errorf("%w %s: %w; save it as ASCII text", errNoCopy, original, err)
	}
	c.set(param, file.Name())
	return nil
}

func (c *conversion) removeCopies() {
	for _, name := range c.copies {
		_ = os.Remove(name) // a leftover copy is harmless, because it holds no secret
	}
}

func (c *conversion) service() error {
	if !c.files.convertServices {
		return nil
	}
	if c.files.service == nil {
		c.set("servicefile", os.DevNull) // pgx reports the unknown service
		return nil
	}
	text := fmt.Appendf(nil, "[%s]\n", c.files.service.Name)
	for name, value := range c.files.service.Settings {
		switch {
		case name == "password" && value != "":
			placeholder := rand.Text() // a placeholder lets us see whether the address overrides the password
			text = fmt.Appendf(text, "%s=%s\n", name, placeholder)
			c.secrets = append(c.secrets, func(conf *pgconn.Config) {
				if conf.Password == placeholder {
					conf.Password = value
				}
			})
		case name == "sslpassword":
			c.set(name, cmp.Or(paramsOf(c.address)[name], value))
		default:
			text = fmt.Appendf(text, "%s=%s\n", name, value)
		}
	}
	return c.useCopy("servicefile", c.files.services, text)
}

// authorities converts the file of CA certificates if necessary. The result must be a file, because sslmode=require verifies the server
// only if sslrootcert names one.
func (c *conversion) authorities() error {
	text, err := credentials.MendAuthorities(c.files.authorities)
	if text == nil {
		return err
	}
	return c.useCopy("sslrootcert", c.files.authorities, text)
}

func (c *conversion) pair() error {
	var pair tls.Certificate
	cert, key, err := credentials.MendPair(c.files.cert, c.files.key)
	switch {
	case cert != nil:
		pair, err = tls.X509KeyPair(cert, key)
	case isPipe(c.files.cert) || isPipe(c.files.key): // pgx would read it again for each connection
		c.set("sslkey", "") // after an error, pgx then fails instead of waiting for the pipe
		pair, err = credentials.Pair(c.files.cert, c.files.key)
	default:
		return err
	}
	if err != nil {
		return err
	}
	c.set("sslcert", "")
	c.set("sslkey", "")
	c.secrets = append(c.secrets, func(conf *pgconn.Config) {
		for _, s := range Servers(conf) {
			if s.TLSConfig != nil {
				s.TLSConfig.Certificates = []tls.Certificate{pair}
			}
		}
	})
	return nil
}

func (c *conversion) passwords() error {
	text, converted := credentials.MendText(c.files.passwords)
	if !converted {
		return nil
	}
	entries, err := pgpassfile.ParsePassfile(bytes.NewReader(text))
	if err != nil {
		return fmt.Errorf("%s: %w", c.files.passwords, err)
	}
	c.set("passfile", "")
	c.secrets = append(c.secrets, func(conf *pgconn.Config) {
		host := conf.Host
		if network, _ := pgconn.NetworkAddress(host, conf.Port); network == "unix" {
			host = "localhost"
		}
		conf.Password = cmp.Or(conf.Password, entries.FindPassword(host, strconv.Itoa(int(conf.Port)), conf.Database, conf.User))
	})
	return nil
}
