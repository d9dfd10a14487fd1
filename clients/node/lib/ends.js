// Detects that the program is stopping, and whether its exit interrupts a job. A job that calls process.exit() itself has finished, but
// a job that is cut off by a signal listener's process.exit() is lost.
//
// Adding a signal listener disables Node's default of exiting. So the client listens for a signal only while the program does too, and
// removes its listener before the program's listeners run. That way it never changes whether a signal ends the process.

"use strict";

const { AsyncLocalStorage } = require("node:async_hooks");
const { inspect, types } = require("node:util");

const STOPS = ["SIGTERM", "SIGINT"];
/** The program may also exit on these signals, but they often just mean "reload". */
const OTHERS = ["SIGHUP", "SIGQUIT", "SIGUSR2"];
/** Marks the client's listeners, so that two bundled copies of this file don't mistake each other's listeners for the program's. */
const MARK = Symbol.for("tenure.listener");

/** @type {import("node:events").EventEmitter} */
const events = process;
/** @type {AsyncLocalStorage<object>} */
const context = new AsyncLocalStorage();
/** @type {WeakSet<object>} the runs during which there has been no signal or uncaught error */
let undisturbed = new WeakSet();
/** @type {Set<() => void>} */
const watchers = new Set();

const disturb = () => void (undisturbed = new WeakSet());

/** @param {string} signal */
function heard(signal) {
  events.off(signal, heard);
  disturb();
  if (STOPS.includes(signal)) for (const stops of watchers) stops();
}

Object.assign(heard, { [MARK]: true });

/** @param {string} signal */
function listenFirst(signal) {
  const others = /** @type {(() => void)[]} */ (events.rawListeners(signal));
  events.prependListener(signal, heard);
  if (!process.versions.deno) return;
  // Deno calls the listeners of a signal in the order in which they were added.
  events.off("removeListener", removed);
  for (const listener of others) events.off(signal, listener).on(signal, listener);
  events.on("removeListener", removed);
}

/** @param {boolean} mayAdd */
function follow(mayAdd) {
  for (const signal of [...STOPS, ...OTHERS]) {
    const listeners = events.listeners(signal);
    if (watchers.size === 0 || listeners.every((listener) => MARK in listener)) events.off(signal, heard);
    else if (mayAdd && !listeners.includes(heard)) listenFirst(signal);
  }
}

/** Node emits "newListener" before it adds the listener, so wait for a microtask. */
const added = () => void Promise.resolve(true).then(follow);
const removed = () => follow(false);

/**
 * Calls the stops callback when the program handles SIGTERM or SIGINT.
 *
 * @param {() => void} stops
 * @returns {() => void} a function that stops watching
 */
function watchStop(stops) {
  if (watchers.size === 0) events.on("newListener", added).on("removeListener", removed).on("uncaughtExceptionMonitor", disturb);
  watchers.add(stops);
  follow(true);
  return () => {
    watchers.delete(stops);
    if (watchers.size > 0) return;
    events.off("newListener", added).off("removeListener", removed).off("uncaughtExceptionMonitor", disturb);
    follow(false);
    context.disable(); // AsyncLocalStorage slows down every promise.
  };
}

/**
 * Calls a job's work function in an async context that isOwnExit can recognize. watchStop must be active.
 *
 * @template T @param {object} run @param {() => T} work
 */
function asJob(run, work) {
  undisturbed.add(run);
  follow(true);
  return context.run(run, work);
}

/**
 * Reports whether the run itself has called process.exit(). After a signal, the async context is unreliable, because listeners and
 * connections inherit the context of the job that created them.
 *
 * @param {object} run
 */
const isOwnExit = (run) => context.getStore() === run && undisturbed.has(run);

/** @param {Promise<unknown>} promise @returns {string | undefined} */
const markOf = (promise) => /^[^{]*\{\s*<(pending|rejected)>/.exec(inspect(promise, { depth: 0, colors: false, customInspect: false }))?.[1];

/**
 * Returns the state of a promise synchronously, for use at exit. The program's own then() callback may call process.exit() before the
 * client's callback has run. Node exposes the state only through inspect.
 *
 * @param {unknown} promise
 * @returns {string | undefined} "pending", "fulfilled" or "rejected"; undefined if it cannot tell
 */
function stateOf(promise) {
  if (!types.isPromise(promise) || markOf(new Promise(() => {})) !== "pending") return undefined;
  return markOf(promise) ?? "fulfilled";
}

module.exports = { asJob, isOwnExit, stateOf, watchStop };
