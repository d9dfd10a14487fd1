package pgstore

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/tenure-go/tenure/store/pgstore/internal/connpool"
	"github.com/tenure-go/tenure/store/pgstore/internal/pgerr"
)

// carry sends a statement and some waiting reads ("riders") in one round trip, and reads the statement's rows. The caller must then call
// deliver, which reads the riders' rows.
func (s *Store) carry(ctx context.Context, conn *pgx.Conn, read func(pgx.Rows) error, first *request, riders []*request) (begun bool, deliver func(), err error) {
	all := append([]*request{first}, riders...)
	args := make([]pgx.ExtendedQueryBuilder, len(all))
	for i, r := range all {
		if err := args[i].Build(conn.TypeMap(), nil, r.args); err != nil {
			return false, func() {}, err
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	pipeline := conn.PgConn().StartPipeline(ctx)
	for i, r := range all {
		pipeline.SendQueryParams(s.sqlForPrimary(r.sql), args[i].ParamValues, nil, args[i].ParamFormats, binaryRows)
		pipeline.SendPipelineSync()
	}
	err = pipeline.Flush()
	if err == nil {
		err = readTransaction(conn, pipeline, func(result *pgconn.ResultReader) (err error) {
			begun, err = readAll(pgx.RowsFromResultReader(conn.TypeMap(), result), read)
			return err
		})
	}
	return begun, func() {
		defer cancel()
		defer context.AfterFunc(connpool.WhileCurrent(conn), cancel)()
		for _, r := range riders {
			r.receive(conn, pipeline, err == nil)
		}
		_ = pipeline.Close() // after an error the pool drops the connection
	}, err
}

// receive reads the next result from the pipeline, and hands it to r. After an error, a read keeps waiting and sends its
// statement itself. The argument committed says whether the main statement has succeeded.
func (r *request) receive(conn *pgx.Conn, pipeline *pgconn.Pipeline, committed bool) {
	var answer *pgconn.Result
	err := readTransaction(conn, pipeline, func(result *pgconn.ResultReader) error {
		answer = result.Read()
		return answer.Err
	})
	if !r.readOnly {
		r.failure = err
	}
	if follows := r.readOnly && r.pipeline != nil; err == nil && answer != nil && (committed || !follows) {
		r.answer.Store(answer)
		r.stopWaiting()
	}
}

// readTransaction reads the result of one statement. It returns nil only if the server has also confirmed the end of the transaction.
func readTransaction(conn *pgx.Conn, pipeline *pgconn.Pipeline, read func(*pgconn.ResultReader) error) (failure error) {
	for !conn.IsClosed() {
		next, err := pipeline.GetResults()
		result, isResult := next.(*pgconn.ResultReader)
		_, isEnd := next.(*pgconn.PipelineSync)
		switch {
		case err == nil && isEnd:
			return failure
		case err == nil && isResult:
			err = read(result)
		case !pgerr.Has[*pgconn.PgError](err):
			return errors.Join(failure, cmp.Or(err, io.ErrUnexpectedEOF))
		}
		failure = errors.Join(failure, err)
	}
	return cmp.Or(failure, io.ErrUnexpectedEOF)
}

// copiedRows holds the buffered rows of a pipelined read. It implements only the methods of pgx.Rows that the store and pgx.ForEachRow
// call.
type copiedRows struct {
	pgx.Rows
	result *pgconn.Result
	types  *pgtype.Map // a separate map, because the connection's map is not safe for concurrent use
	next   int
}

func rowsOf(result *pgconn.Result) pgx.Rows {
	return &copiedRows{result: result, types: pgtype.NewMap()}
}

func (r *copiedRows) Next() bool {
	r.next++
	return r.next <= len(r.result.Rows)
}

func (r *copiedRows) Scan(into ...any) error {
	return pgx.ScanRow(r.types, r.result.FieldDescriptions, r.result.Rows[r.next-1], into...)
}

func (r *copiedRows) CommandTag() pgconn.CommandTag { return r.result.CommandTag }

func (*copiedRows) Err() error { return nil }

func (*copiedRows) Close() {}
