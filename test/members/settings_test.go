package members_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/tenure-go/tenure"
	"github.com/tenure-go/tenure/internal/testenv"
	"github.com/tenure-go/tenure/store/memstore"
)

// probe shows the effect of one field. A cell has one of these results:
//
//	yes       the scene sees the effect with the field, and not without it
//	always    it also sees the effect without the field
//	warns     it sees no effect, and the host warns once
//	refused   the entry point returns ErrInvalid
//	no        it sees no effect, and the host says nothing
type probe struct {
	field   string        // Options.NAME, or Lead.NAME for LeadOptions and CampaignOptions
	base    func(h *host) // sets the options on which the field depends; it may be nil
	set     func(h *host)
	warning string // a part of the warning that the field has no effect
	scenes  []scene
}

func TestEachSettingHasAProbe(t *testing.T) {
	for options, prefix := range map[reflect.Type]string{memberOptions: "Options.", leadOptions: "Lead.", campaignOptions: "Lead."} {
		for field := range options.Fields() {
			has := func(phase string) bool {
				return slices.ContainsFunc(probes, func(p probe) bool {
					return p.field == prefix+field.Name && slices.ContainsFunc(p.scenes, func(s scene) bool { return s.phase == phase })
				})
			}
			probed := has(waits) && (has(works) || has(starts))
			if field.IsExported() && !probed {
				t.Errorf("%s.%s needs a probe in settings_probes_test.go, for a member that waits and for one that works", options.Name(), field.Name)
			}
		}
	}
}

func TestEachExceptionOfASettingIsDocumented(t *testing.T) {
	for _, e := range entryPoints {
		source, err := os.ReadFile("../../" + e.comment)
		testenv.Check(t, err)
		text := strings.Join(strings.Fields(strings.ReplaceAll(string(source), "//", " ")), " ")
		for _, p := range probes {
			for _, s := range p.scenes {
				if result, reason := p.row(s).expected(e.kind()); result != "yes" && (reason == "" || !strings.Contains(text, reason)) {
					t.Errorf("%s, %s: %s does not say %q", p.field, e.name, e.comment, reason)
				}
			}
		}
	}
}

func TestSettings(t *testing.T) {
	testenv.Slow(t)
	openPeerSocket(t)
	var columns []kind
	for _, e := range entryPoints {
		columns = append(columns, e.kind())
	}
	var rows []row
	var table [][]string
	t.Cleanup(func() {
		if testing.Verbose() {
			fmt.Print(render(columns, rows, table))
		}
	})
	for _, p := range probes {
		for _, s := range p.scenes {
			r, results := p.row(s), make([]string, len(entryPoints))
			rows, table = append(rows, r), append(table, results)
			t.Run(r.name, func(t *testing.T) {
				t.Parallel()
				for i, e := range entryPoints {
					if p.suits(e) {
						t.Run(e.name, func(t *testing.T) {
							results[i] = p.result(t, s, e)
							if want, _ := r.expected(e.kind()); results[i] != want {
								t.Errorf("got %q, want %q", results[i], want)
							}
						})
					}
				}
			})
		}
	}
}

// openPeerSocket opens the socket that all members with peers share. Inside virtual time, its reader would stop the clock.
func openPeerSocket(t *testing.T) {
	st := memstore.New()
	m, err := tenure.Join(t.Context(), st, tenure.Options{PeerListen: loopback})
	testenv.Check(t, err)
	t.Cleanup(func() { testenv.Check(t, errors.Join(m.Close(), st.Close())) })
}

func (p probe) row(s scene) row {
	return row{name: p.field + ", " + s.phase, want: "yes", except: s.except}
}

// suits reports whether an entry point accepts the field.
func (p probe) suits(e entryPoint) bool {
	if name, ok := strings.CutPrefix(p.field, "Options."); ok {
		field, _ := memberOptions.FieldByName(name)
		return hasField(e.member, field)
	}
	_, ok := e.lead.FieldByName(strings.TrimPrefix(p.field, "Lead."))
	return ok
}

func (p probe) result(t *testing.T, s scene, e entryPoint) string {
	with, h := p.play(t, "with", s, e, p.set)
	without, _ := p.play(t, "without", s, e, func(*host) {})
	if h == nil {
		t.Skip("the scene has not run")
	}
	switch _, err := h.result(); {
	case errors.Is(err, tenure.ErrInvalid):
		return "refused"
	case with && without:
		return "always"
	case with:
		return "yes"
	case p.warning != "" && h.said(p.warning) == 1:
		return "warns"
	}
	return "no"
}

// play runs a scene. Its job is due at the start, and its work does not end by itself.
func (p probe) play(t *testing.T, name string, s scene, e entryPoint, set func(*host)) (effect bool, played *host) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			c := newCell(t, e.kind())
			c.interval, c.piece = time.Hour, time.Hour
			c.pass(c.interval - period)
			h := c.hosts[0]
			h.name += "-" + rand.Text() // a process warns only once for each host
			h.member, h.rival().kind = &tenure.Options{TTL: ttl, Logger: h.logger()}, e.rival()
			if p.base != nil {
				p.base(h)
			}
			set(h)
			effect, played = s.run(h), h
		})
	})
	return effect, played
}
