package pgstore

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"reflect"
	"runtime"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/tenure-go/tenure/store/internal/handle"
	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
)

// This file reads the hooks of a DB from its connector. Package stdlib does not export that type.

type connHook = func(context.Context, *pgx.Conn) error

// configOfConnector returns the settings and hooks of a DB from stdlib.OpenDB or OpenDBFromPool. It returns nil for any other DB.
func configOfConnector(db *sql.DB, defaults *pgxpool.Config) *pgxpool.Config {
	found, ok := handle.Connector(db)
	if !ok || reflect.TypeOf(found).PkgPath() != "github.com/jackc/pgx/v5/stdlib" {
		return nil
	}
	copied := reflect.New(reflect.TypeOf(found))
	copied.Elem().Set(reflect.ValueOf(found))
	connector, conf := copied.Interface(), defaults.Copy()
	if pool, _ := handle.Setting[*pgxpool.Pool](connector, "pool"); pool != nil {
		conf = pool.Config()
	} else if base, ok := handle.Setting[pgx.ConnConfig](connector, "ConnConfig"); ok {
		conf.ConnConfig = base.Copy()
		conf.BeforeConnect, _ = handle.Setting[func(context.Context, *pgx.ConnConfig) error](connector, "BeforeConnect")
		conf.AfterConnect, _ = handle.Setting[connHook](connector, "AfterConnect")
	} else {
		return nil
	}
	if reset, _ := handle.Setting[connHook](connector, "ResetSession"); isProgramsHook(reset) {
		conf.PrepareConn = withReset(connpool.PrepareHook(conf), reset)
	}
	takeShouldPing(conf, copied.Elem().FieldByName("ShouldPing"))
	return followingFiles(conf)
}

// isProgramsHook is false for the default of package stdlib, which does nothing. As a PrepareConn, it would keep reads from riding.
func isProgramsHook(hook connHook) bool {
	if hook == nil {
		return false
	}
	entry := reflect.ValueOf(hook).Pointer()
	file, _ := runtime.FuncForPC(entry).FileLine(entry)
	return !strings.HasSuffix(file, "/stdlib/sql.go")
}

// withReset runs reset as package sql does: before a connection is used again. prepare may be nil.
func withReset(prepare connpool.Prepare, reset connHook) connpool.Prepare {
	const usedKey = "tenure: used"
	return func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		data := conn.PgConn().CustomData()
		if data[usedKey] != nil && errors.Is(reset(ctx, conn), driver.ErrBadConn) {
			return false, nil
		}
		data[usedKey] = true
		if prepare == nil {
			return true, nil
		}
		return prepare(ctx, conn)
	}
}

// takeShouldPing adopts a hook that only newer versions of package stdlib have.
func takeShouldPing(conf *pgxpool.Config, hook reflect.Value) {
	if hook.Kind() != reflect.Func || hook.IsNil() || !reflect.TypeFor[pgxpool.ShouldPingParams]().ConvertibleTo(hook.Type().In(1)) {
		return
	}
	conf.ShouldPing = func(ctx context.Context, params pgxpool.ShouldPingParams) bool {
		return hook.Call([]reflect.Value{reflect.ValueOf(ctx), reflect.ValueOf(params).Convert(hook.Type().In(1))})[0].Bool()
	}
}
