// Notices that the program stops, and tells whether its exit cuts a job off.
//
// The client listens for a signal only while the program does, and steps aside before the program's listeners run. So it
// never changes whether a signal ends the process.

"use strict";

const { AsyncLocalStorage } = require("node:async_hooks");
const { inspect, types } = require("node:util");

const STOPS = ["SIGTERM", "SIGINT"];
/** A listener of these may exit as well, but they often mean a reload. */
const OTHERS = ["SIGHUP", "SIGQUIT", "SIGUSR2"];
/** Marks the listeners of all copies of this file, or two bundles would take each other for the program. */
const MARK = Symbol.for("tenure.listener");

/** @type {import("node:events").EventEmitter} */
const events = process;
/** @type {AsyncLocalStorage<object>} */
const context = new AsyncLocalStorage();
/** @type {WeakSet<object>} the runs that have seen no signal and no uncaught error */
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

/** Node announces a listener before it adds it. */
const added = () => void Promise.resolve(true).then(follow);
const removed = () => follow(false);

/**
 * Calls stops when the program handles TERM or INT.
 *
 * @param {() => void} stops
 * @returns {() => void} ends the watch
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
    context.disable(); // It slows down all promises.
  };
}

/**
 * Calls the function of a job, during a watch.
 *
 * @template T @param {object} run @param {() => T} work
 */
function asJob(run, work) {
  undisturbed.add(run);
  follow(true);
  return context.run(run, work);
}

/**
 * Reports whether the run itself has called process.exit(). After a signal the context proves nothing: listeners and
 * connections keep the context of the job that has created them.
 *
 * @param {object} run
 */
const isOwnExit = (run) => context.getStore() === run && undisturbed.has(run);

/** @param {Promise<unknown>} promise @returns {string | undefined} */
const markOf = (promise) => /^[^{]*\{\s*<(pending|rejected)>/.exec(inspect(promise, { depth: 0, colors: false, customInspect: false }))?.[1];

/**
 * Reads the state of a promise when the program exits. The code that exits can come before the client among the promise's
 * reactions, and Node shows the state only through inspect.
 *
 * @param {unknown} promise
 * @returns {string | undefined} "pending", "fulfilled" or "rejected"; undefined if it cannot tell
 */
function stateOf(promise) {
  if (!types.isPromise(promise) || markOf(new Promise(() => {})) !== "pending") return undefined;
  return markOf(promise) ?? "fulfilled";
}

module.exports = { asJob, isOwnExit, stateOf, watchStop };
