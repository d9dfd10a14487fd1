package natsstore

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/tenure-go/tenure/store"
	"github.com/tenure-go/tenure/store/internal/recheck"
)

const (
	// maxValue is the maximum size of a value. It is modest because every change of the state is sent to all members, and NATS limits a
	// message to 1 MB by default.
	maxValue = 512 << 10
	// minValue is the smallest usable size limit. It fits the state of one election with a few members.
	minValue = 4 << 10
	// envelope is the space reserved in a message for its headers, or for the JSON that wraps a value in a read response.
	envelope = 512
	// minMessages is the lowest acceptable max_msgs. The stream needs messages for the store's state, for each lease, and for announcing
	// ended leases.
	minMessages = 1000
)

// largestValue returns the maximum size of a value that the settings of the server and the stream allow. stream may be nil.
func (c *connection) largestValue(stream jetstream.Stream) (int, error) {
	limit, setting := int64(maxValue), ""
	lower := func(to int64, name string) {
		if to < limit {
			limit, setting = to, name
		}
	}
	payload := c.MaxPayload() - envelope
	if c.opts.Domain != "" {
		payload = payload * 3 / 4 // reads return base64, which must also fit through the leaf node's link
	}
	lower(payload, fmt.Sprintf("max_payload of the server is %d bytes", c.MaxPayload()))
	if stream != nil {
		conf := stream.CachedInfo().Config
		if conf.MaxMsgSize > 0 {
			lower(int64(conf.MaxMsgSize)-envelope, fmt.Sprintf("max_msg_size of the stream %s is %d bytes", c.name, conf.MaxMsgSize))
		}
		if conf.MaxBytes > 0 { // the stream must briefly hold both the old and the new state
			lower(conf.MaxBytes/3, fmt.Sprintf("max_bytes of the stream %s is %d bytes", c.name, conf.MaxBytes))
		}
	}
	if limit < minValue {
		return 0, fmt.Errorf("%w: nats: %s, which leaves no room for elections: raise it to 32 kB or more", store.ErrUnsupported, setting)
	}
	return int(limit), nil
}

// flawOf returns the reason why a stream cannot safely hold a store, or "" if it can. subject is the prefix of the store's subjects.
func flawOf(conf jetstream.StreamConfig, subject string) string {
	covers := func(taken string) bool {
		prefix, all := strings.CutSuffix(taken, ">")
		return all && (strings.HasPrefix(subject, prefix) || prefix == keysPrefix+"*.")
	}
	switch {
	case conf.Mirror != nil || len(conf.Sources) > 0:
		return "copies another stream (mirror, sources), so its values can be stale"
	case conf.Sealed:
		return "is sealed, so it accepts no writes"
	case !slices.ContainsFunc(conf.Subjects, covers) || conf.SubjectTransform != nil:
		return fmt.Sprintf("does not keep the subjects %s> (subjects, subject_transform)", subject)
	case conf.MaxMsgsPerSubject != 1:
		return fmt.Sprintf("keeps %d values of each key, so old values can reappear", conf.MaxMsgsPerSubject)
	case conf.MaxAge > 0:
		return fmt.Sprintf("deletes values after %v (max_age), so an election can appear to have no leader", conf.MaxAge)
	case conf.Retention != jetstream.LimitsPolicy:
		return "deletes values that were delivered (retention), so an election can appear to have no leader"
	case conf.MaxMsgs > 0 && conf.MaxMsgs < minMessages:
		return fmt.Sprintf("keeps only %d messages (max_msgs), and the store needs %d", conf.MaxMsgs, minMessages)
	case conf.AllowDirect:
		return "allows direct reads, which can be stale (allow_direct)"
	case conf.NoAck:
		return "does not acknowledge writes (no_ack)"
	case conf.DiscardNewPerSubject || conf.AllowMsgCounter:
		return "does not allow replacing a value (discard_new_per_subject, allow_msg_counter)"
	}
	return ""
}

// judgeStream returns the verdict on a stream that has no flaw.
func judgeStream(info *jetstream.StreamInfo) (v recheck.Verdict) {
	conf := info.Config
	add := func(to *string, holds bool, what string) {
		if holds {
			*to = recheck.Join(*to, "nats: the stream "+conf.Name+" "+what)
		}
	}
	const newStream = ": choose another name, and let Tenure create the stream"
	add(&v.Risk, conf.Storage == jetstream.MemoryStorage, "is in memory, so it forgets its leaders when its servers restart"+newStream)
	add(&v.Risk, conf.PersistMode == jetstream.AsyncPersistMode, "confirms writes before it stores them (persist_mode), so a crash can lose a leader"+newStream)
	add(&v.Risk, (conf.MaxMsgs > 0 || conf.MaxBytes > 0) && conf.Discard == jetstream.DiscardOld,
		fmt.Sprintf("forgets its leaders when it is full (max_msgs, max_bytes): run \"nats stream edit %s --discard new\"", conf.Name))
	add(&v.Warning, conf.DenyPurge, "forbids purges (deny_purge), so it grows each time a member exits"+newStream)
	if in := info.Cluster; in != nil && in.Name != "" && in.Name != in.Leader { // a standalone leaf node reports its own name as the cluster's
		add(&v.Warning, conf.Replicas == 1, fmt.Sprintf("is on only one server of the cluster %q: run \"nats stream edit %s --replicas 3\"", in.Name, conf.Name))
	}
	return v
}

// recheckStream rereads the stream's settings, which an operator can edit at any time.
func (r *registers) recheckStream(ctx context.Context) (v recheck.Verdict, err error) {
	c, _ := r.link.Current()
	stream, err := c.find(ctx)
	if err != nil {
		return v, err
	}
	v = judgeStream(stream.CachedInfo())
	if flaw := flawOf(stream.CachedInfo().Config, c.subject); flaw != "" {
		to := &v.Risk
		if r.settings.Accepted { // an accepted risk is silent, but no option makes a new connection accept a flaw
			to = &v.Warning
		}
		*to = recheck.Join(*to, fmt.Sprintf("nats: the stream %s now %s: undo that change, because members refuse this stream when they connect", c.name, flaw))
	}
	return v, nil
}
