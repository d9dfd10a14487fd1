// A Seat is the client's internal state for one term: its deadline, its abort signal and its work.

"use strict";

// Test runners replace the global timers, and a term must not depend on those.
const { performance } = require("node:perf_hooks");
const { clearTimeout, setTimeout } = require("node:timers");
const { MAX_TIMER_MS } = require("./watchdog.js");

/** After these losses, the next leader still waits until the deadline has passed. */
const STILL_PROMISED = ["deposed", "disconnected"];
/** How long work may keep running after a clean stop, or after a loss that does not end the process, before the client warns. */
const OVERDUE_SECONDS = { lost: 2, clean: 10 };

/** @typedef {import("./api.js").ShardTerm & import("./api.js").JobTerm} AnyTerm */

/** Reads both clocks, because the monotonic clock can stop while the machine sleeps, and the wall clock can be set back. */
const now = () => ({ mono: performance.now(), wall: Date.now() });

class Seat {
  controller = new AbortController();
  /** @type {string | undefined} */
  cause;
  /** @type {ReturnType<typeof now> | undefined} */
  deadline;
  /** @type {NodeJS.Timeout | undefined} */
  timer;
  /** @type {string | undefined} the work's error, to report in the "done" message */
  failure;
  /** @type {unknown} what the work has returned, usually a promise */
  result;
  working = false;
  lost = false;
  /** Whether the job gave up or threw its cancellation, so that it may be repeated by default. */
  yielded = false;
  /** Whether the work was called. */
  began = false;
  /** Whether the run counts as interrupted. It is true until the work ends; conclude in session.js then decides. */
  cutOff = true;
  /**
   * Whether the work may know that the term has ended. Merely reading term.signal counts, because a subscription through AbortSignal.any()
   * cannot be detected.
   */
  observes = false;
  /** @type {import("./watchdog.js").Watch | undefined} set while the work runs, if late work ends the process */
  watchdog;
  /** From when stopMs counts, and when work that ignores a clean stop counts as hung. Both are by performance.now(). */
  lostAt = Infinity;
  hungAt = Infinity;

  /**
   * @param {Record<string, any>} elected
   * @param {(seat: Seat) => void} [confirm] set only for a patient job; asks the agent to extend a deadline that has passed
   */
  constructor({ token, shard, index, count, epoch = 0, at, previous, attempt = 1, stop_ms: stopMs, hung_ms: hungMs }, confirm) {
    this.confirm = confirm;
    /** @type {number | undefined} how long the work has to return after a loss; undefined if the agent does not say */
    this.stopMs = Number.isFinite(stopMs) ? stopMs : undefined;
    this.hungMs = hungMs > 0 ? Number(hungMs) : Infinity;
    const { signal } = this.controller;
    const subscribe = () => ((this.observes = true), signal);
    const cause = () => {
      if (this.cause === undefined) this.check();
      this.observes ||= this.cause !== undefined;
      return this.cause;
    };
    const giveUp = () => {
      subscribe();
      this.yielded = true;
      this.stop("cancelled", false);
    };
    // Check the deadline whenever the signal is read. If the event loop was blocked, the timer that aborts it has not fired yet.
    for (const name of ["aborted", "reason", "throwIfAborted"]) {
      Object.defineProperty(signal, name, { get: () => (cause(), Reflect.get(Object.getPrototypeOf(signal), name, signal)) });
    }
    this.term = /** @type {AnyTerm} */ (
      Object.freeze({
        token,
        ...(shard === undefined ? {} : { shard, index, count, epoch }),
        ...(at === undefined ? {} : { at: new Date(at), previous: previous && new Date(previous), attempt, giveUp }),
        get signal() {
          return subscribe();
        },
        held: () => cause() === undefined,
        get cause() {
          return cause();
        },
      })
    );
  }

  /**
   * Calls the work. If that outlives the term, the watchdog ends the process, or else it is reported.
   *
   * @param {(term: AnyTerm) => unknown} work
   * @param {(late: string) => void} report
   * @param {(outcome: import("./session.js").Outcome) => void} settled called immediately: the program may exit in the next microtask
   * @param {import("./watchdog.js").Watch} [watchdog]
   */
  async run(work, report, settled, watchdog) {
    const { token, shard } = this.term;
    const { signal } = this.controller;
    /** @type {NodeJS.Timeout | undefined} */
    let timer;
    let reported = false;
    const complain = () => {
      if (this.lost && watchdog) return; // The work still has time to return, and the exit has its own message.
      reported = true;
      const term = shard === undefined ? `term ${token}` : `term ${token} of shard ${shard}`;
      const risk = this.lost ? "another process may already be leading" : "the next leader is waiting for it";
      report(`has outlived ${term} (${this.cause}), and ${risk}; honor term.signal, check term.held(), and do not block the event loop`);
    };
    /** @param {number} seconds the time since the term ended; a stall of this process counts as one second */
    const count = (seconds) => {
      if ((seconds >= OVERDUE_SECONDS.clean || (this.lost && seconds >= OVERDUE_SECONDS.lost)) && (!reported || seconds % 60 === 0)) complain();
      timer = setTimeout(count, 1000, seconds + 1).unref();
    };
    const ended = () => count(0);
    signal.addEventListener("abort", ended);
    this.watchdog = watchdog;
    this.setExit();
    let outcome;
    try {
      /** @type {any} */
      const result = (this.result = work(this.term));
      outcome = { value: typeof result?.then === "function" ? await result : result };
    } catch (error) {
      outcome = { error };
    }
    this.watchdog = undefined;
    watchdog?.end();
    signal.removeEventListener("abort", ended);
    clearTimeout(timer);
    // If the work blocked the event loop, the timer could not fire, so check here too.
    if (!reported && !this.promised() && this.left() < -1000 * OVERDUE_SECONDS.lost) complain();
    settled(outcome);
  }

  setExit() {
    const deadline = this.deadline?.mono ?? Infinity;
    // The deadline of a patient job is not final, so only an actual loss counts.
    const lostAt = this.confirm ? this.lostAt : Math.min(this.lostAt, deadline);
    this.watchdog?.set(Math.min(lostAt + this.watchdog.stopMs, this.hungAt), deadline);
  }

  /** Returns the milliseconds until the deadline, by whichever clock leaves less time. */
  left() {
    const { mono, wall } = now();
    return this.deadline ? Math.min(this.deadline.mono - mono, this.deadline.wall - wall) : 0;
  }

  /** Reports whether the agent still holds the leadership for us. That stays true during a clean stop, while the client keeps asking. */
  promised() {
    if (!this.confirm && this.left() <= 0) this.stop("expired", true);
    return !this.lost;
  }

  hasLapsed() {
    return !this.lost && this.left() <= 0;
  }

  /** Ends the term if its deadline has passed, unless the agent confirms it. */
  check() {
    if (!this.hasLapsed()) return;
    this.confirm?.(this);
    if (this.hasLapsed()) this.stop("expired", true);
  }

  /** @param {ReturnType<typeof now>} asked @param {number} ms */
  extend(asked, ms) {
    if (this.working && !this.promised()) return;
    this.deadline = { mono: asked.mono + ms, wall: asked.wall + ms };
    this.setExit();
    this.watch();
  }

  /** Aborts the signal at the deadline, for work that never calls held(). */
  watch() {
    clearTimeout(this.timer);
    if (this.promised()) this.timer = setTimeout(() => (this.check(), this.watch()), Math.min(Math.max(this.left(), 1), MAX_TIMER_MS));
  }

  /** @param {string} cause @param {boolean} lost */
  stop(cause, lost) {
    if (!this.lost) {
      if (lost) this.lostAt = Math.max(performance.now(), STILL_PROMISED.includes(cause) ? (this.deadline?.mono ?? 0) : 0);
      else this.hungAt = Math.min(this.hungAt, performance.now() + this.hungMs);
      this.setExit();
    }
    this.lost ||= lost;
    if (this.lost) clearTimeout(this.timer);
    if (this.cause !== undefined) return;
    this.cause = cause;
    const { observes } = this;
    this.controller.abort(Object.assign(new Error(`tenure: the term has ended: ${cause}`), { name: "AbortError" }));
    this.observes = observes; // Deno's abort() reads the signal, which must not count as a read by the work.
  }
}

exports.now = now;
exports.Seat = Seat;
