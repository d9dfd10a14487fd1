// Notices that the program stops, and tells a job's own process.exit() from any other.
//
// The client listens for a signal only while the program does, and steps aside before the program's listeners run. So it
// never changes whether a signal ends the process.

"use strict";

const { AsyncLocalStorage } = require("node:async_hooks");

const STOPS = ["SIGTERM", "SIGINT"];
/** A listener of these may exit as well, but they often mean a reload. */
const OTHERS = ["SIGHUP", "SIGQUIT", "SIGUSR2"];
/** Marks the listeners of all copies of this file, or two bundles would take each other for the program. */
const MARK = Symbol.for("tenure.listener");

/** @type {import("node:events").EventEmitter} */
const events = process;
/** @type {AsyncLocalStorage<object>} */
const context = new AsyncLocalStorage();
/** @type {Set<object>} the runs that have seen no signal and no uncaught error */
const undisturbed = new Set();
/** @type {Set<() => void>} */
const watchers = new Set();

const disturb = () => undisturbed.clear();

/** @param {string} signal */
function heard(signal) {
  events.off(signal, heard);
  disturb();
  if (STOPS.includes(signal)) for (const stops of watchers) stops();
}

Object.assign(heard, { [MARK]: true });

/** @param {boolean} mayAdd */
function follow(mayAdd) {
  for (const signal of [...STOPS, ...OTHERS]) {
    const listeners = events.listeners(signal);
    if (watchers.size === 0 || listeners.every((listener) => MARK in listener)) events.off(signal, heard);
    else if (mayAdd && !listeners.includes(heard)) events.prependListener(signal, heard);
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
 * @template T @param {object} run @param {() => Promise<T>} work
 */
function asJob(run, work) {
  undisturbed.add(run);
  follow(true);
  return context.run(run, work).finally(() => undisturbed.delete(run));
}

/**
 * Reports whether the run itself has called process.exit(). After a signal the context proves nothing: listeners and
 * connections keep the context of the job that has created them.
 *
 * @param {object} run
 */
const isOwnExit = (run) => context.getStore() === run && undisturbed.has(run);

module.exports = { asJob, isOwnExit, watchStop };
