// One term: its deadline, its signal and its work.

"use strict";

// Test runners replace the global timers, and a term must not depend on those.
const { performance } = require("node:perf_hooks");
const { clearTimeout, setTimeout } = require("node:timers");

const MAX_TIMER_MS = 2 ** 31 - 1;
/** How long work may go on after a loss, or after a clean stop, before it is reported. */
const OVERDUE_SECONDS = { lost: 2, clean: 10 };

/** @typedef {import("./api.js").ShardTerm & import("./api.js").JobTerm} AnyTerm */

/** The monotonic clock can stand still while the machine sleeps, and the wall clock can be set back. */
const now = () => ({ mono: performance.now(), wall: Date.now() });

class Seat {
  controller = new AbortController();
  /** @type {string | undefined} */
  cause;
  /** @type {ReturnType<typeof now> | undefined} */
  deadline;
  /** @type {NodeJS.Timeout | undefined} */
  timer;
  /** @type {string | undefined} the error of the work, for "done" */
  failure;
  /** @type {unknown} what the work has returned, usually a promise */
  result;
  working = false;
  lost = false;
  /** False once the work has ended without a loss and without the caller's signal. */
  cutOff = true;
  /** The work has seen the end of the term, or has taken the signal. AbortSignal.any() subscribes without a trace. */
  observes = false;

  /**
   * @param {Record<string, any>} elected
   * @param {(seat: Seat) => void} [confirm] for the run of a patient job: asks the agent after a deadline has passed
   */
  constructor({ token, shard, index, count, epoch = 0, at, attempt = 1 }, confirm) {
    this.confirm = confirm;
    const { signal } = this.controller;
    const subscribe = () => ((this.observes = true), signal);
    const cause = () => {
      if (this.cause === undefined) this.check();
      this.observes ||= this.cause !== undefined;
      return this.cause;
    };
    const giveUp = () => (subscribe(), this.stop("cancelled", false));
    // After a blocked event loop, the timer that aborts the signal has not run yet.
    for (const name of ["aborted", "reason", "throwIfAborted"]) {
      Object.defineProperty(signal, name, { get: () => (cause(), Reflect.get(Object.getPrototypeOf(signal), name, signal)) });
    }
    this.term = /** @type {AnyTerm} */ (
      Object.freeze({
        token,
        ...(shard === undefined ? {} : { shard, index, count, epoch }),
        ...(at === undefined ? {} : { at: new Date(at), attempt, giveUp }),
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
   * Calls the work, and reports it if it outlives the term.
   *
   * @param {(term: AnyTerm) => unknown} work
   * @param {(late: string) => void} report
   * @param {(outcome: import("./session.js").Outcome) => void} settled is called at once, because the program may exit in the next microtask
   */
  async run(work, report, settled) {
    const { token, shard } = this.term;
    const { signal } = this.controller;
    /** @type {NodeJS.Timeout | undefined} */
    let timer;
    let reported = false;
    const complain = () => {
      reported = true;
      const term = shard === undefined ? `term ${token}` : `term ${token} of shard ${shard}`;
      const risk = this.lost ? "another process may lead by now" : "the next leader waits for it";
      report(`has outlived ${term} (${this.cause}), and ${risk}; pass term.signal on, check term.held(), and do not block the event loop`);
    };
    /** @param {number} seconds since the end; a pause of the program counts as one */
    const count = (seconds) => {
      if ((seconds >= OVERDUE_SECONDS.clean || (this.lost && seconds >= OVERDUE_SECONDS.lost)) && (!reported || seconds % 60 === 0)) complain();
      timer = setTimeout(count, 1000, seconds + 1).unref();
    };
    const ended = () => count(0);
    signal.addEventListener("abort", ended);
    let outcome;
    try {
      /** @type {any} */
      const result = (this.result = work(this.term));
      outcome = { value: typeof result?.then === "function" ? await result : result };
    } catch (error) {
      outcome = { error };
    }
    signal.removeEventListener("abort", ended);
    clearTimeout(timer);
    // Work that blocks the event loop gives the timer no chance.
    if (!reported && !this.promised() && this.left() < -1000 * OVERDUE_SECONDS.lost) complain();
    settled(outcome);
  }

  /** The milliseconds until the deadline, on the clock that is closer to it. */
  left() {
    const { mono, wall } = now();
    return this.deadline ? Math.min(this.deadline.mono - mono, this.deadline.wall - wall) : 0;
  }

  /** Reports whether the agent's promise still stands. In a clean stop it outlasts the term, and the client goes on asking. */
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
    this.watch();
  }

  /** Aborts the signal at the deadline, for work that never calls held(). */
  watch() {
    clearTimeout(this.timer);
    if (this.promised()) this.timer = setTimeout(() => (this.check(), this.watch()), Math.min(Math.max(this.left(), 1), MAX_TIMER_MS));
  }

  /** @param {string} cause @param {boolean} lost */
  stop(cause, lost) {
    this.lost ||= lost;
    if (this.lost) clearTimeout(this.timer);
    if (this.cause !== undefined) return;
    this.cause = cause;
    const { observes } = this;
    this.controller.abort(Object.assign(new Error(`tenure: the term has ended: ${cause}`), { name: "AbortError" }));
    this.observes = observes; // Deno's abort() reads the signal, which is not the work's doing.
  }
}

module.exports = { MAX_TIMER_MS, now, Seat };
