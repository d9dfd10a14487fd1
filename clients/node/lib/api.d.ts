/** One period of leadership. */
export interface Term {
  /** The fencing token. It is higher in each later term of the election or shard. */
  readonly token: number;
  /** Aborts when the work has to stop. Its reason is an error with the name "AbortError". */
  readonly signal: AbortSignal;
  /** Why the signal has aborted, such as "drained" or "expired". Undefined until then. */
  readonly cause: string | undefined;
  /**
   * Reports whether this process leads now. Once false, it stays false. It only checks the local clocks, except that a job that has
   * blocked the event loop past its deadline asks the agent. (In Deno, such a job loses its term.)
   */
  held(): boolean;
}

/** The term of one shard. Terms of different shards can have equal tokens. */
export interface ShardTerm extends Term {
  /** The name of the shard. */
  readonly shard: string;
  /** The number of the shard, from 0 to count - 1. */
  readonly index: number;
  /** The number of shards in the group. */
  readonly count: number;
  /** The fencing epoch, which increases when the shard count changes. 0 if there is none. */
  readonly epoch: number;
}

/** One run of a job. */
export interface JobTerm extends Term {
  /** The scheduled time. */
  readonly at: Date;
  /** The scheduled time before at, even across a change of the schedule. Undefined if it is unknown. */
  readonly previous: Date | undefined;
  /** The attempt number, starting at 1. */
  readonly attempt: number;
  /** Ends the term. A job that returns unfinished calls this first, so that another process reruns it. */
  giveUp(): void;
}

export interface Options {
  /** Ends the call. Running work is told to stop, and the call waits for it. */
  signal?: AbortSignal | undefined;
  /** The member's ID. By default the agent chooses one. */
  id?: string | undefined;
  /** The address at which others reach this member. */
  endpoint?: string | undefined;
  /** The TTL of the lease, in milliseconds. Default: the agent's --ttl, or else 15000, and 33000 for a job. */
  ttlMs?: number | undefined;
  /** The time between lease renewals, in milliseconds. Default: derived from ttlMs if that is set, or else 3000 (3333 for a job). */
  heartbeatMs?: number | undefined;
  /** The UDP address for heartbeats between members. A bare IP address takes any free port. */
  peerListen?: string | undefined;
  /** The address at which other members reach peerListen, if it differs. */
  peerAdvertise?: string | undefined;
  /** The time without a peer heartbeat after which a member is replaced, in milliseconds. Default: 3000. */
  peerTimeoutMs?: number | undefined;
  /**
   * Keeps the process alive even if work still runs when another member is about to lead. By default it exits then, which with the
   * default TTL is 3.25 s after a lost term. Set this only if the work is fenced.
   */
  neverExit?: boolean | undefined;
  /**
   * The socket of a running agent. Default: TENURE_AGENT, unless store or program is set. Without a socket, the client starts an agent,
   * which the calls of one thread share.
   */
  socket?: string | undefined;
  /** The program to start as the agent. Default: TENURE_BIN, the packaged command, or `tenure` on the PATH. */
  program?: string | undefined;
  /** The URL of the store, for an agent that the client starts. Default: TENURE_STORE. */
  store?: string | undefined;
  /**
   * Receives warnings and nonfatal errors. Default: process.emitWarning. If it throws, the call ends with the thrown error, unless it
   * was handling a warning that a valid option has no effect. A warning about a misspelled option is not exempt.
   * Warnings have the name "TenureWarning", and a code such as "unreachable", "back", "overdue", "nested" or "option".
   * The code "skipped" means that a job was due, but this process gave up before starting it.
   */
  onError?: ((error: unknown) => void) | undefined;
}

export interface LeadOptions extends Options {
  /** A candidate with a higher priority goes first. */
  priority?: number | undefined;
  /** Campaign again when the work returns without an error. */
  requeue?: boolean | undefined;
  /**
   * Wait only this long, and lead for one term at most. With 0, lead only if the election is free. The call can reject with the
   * code "taken", "unreachable" (it cannot tell whether the election is free), or "interrupted" (the term ended before the work did).
   */
  timeoutMs?: number | undefined;
}

export interface StartOptions extends Options {
  /** A candidate with a higher priority goes first. */
  priority?: number | undefined;
}

export interface OnceOptions extends Omit<Options, "id" | "endpoint"> {
  /** The zone of the schedule, such as "Asia/Tokyo". Default: the agent's. */
  timeZone?: string | undefined;
  /** The name of this host in job records and for "tenure drain". */
  host?: string | undefined;
  /** Which runs are retried. By default, only one that gave up or threw its cancellation. */
  retry?: "never" | "lost" | "failed" | undefined;
  /** The maximum number of retries for one scheduled time. */
  retries?: number | undefined;
  /** The delay before a retry. */
  retryDelayMs?: number | undefined;
  /** Ends the term after this time, and fails the run. */
  maxRuntimeMs?: number | undefined;
  /** How long to wait for the job to start on any host. Default and maximum: until the next scheduled time. */
  waitTimeoutMs?: number | undefined;
  /**
   * Calls work for each outstanding scheduled time, oldest first, and resolves with the result of the last one. A number limits how many
   * times may be outstanding; true means 1000. A failed or lost run blocks the job, and so does exceeding the limit. Calls then reject
   * with the code "out_of_order", and the message has the commands that unblock the job.
   */
  inOrder?: boolean | number | undefined;
}

/** The result of a job for one scheduled time. */
export interface OnceResult<T> {
  /**
   * "covered" means that a host with another schedule or time zone has run the job for this period. "pending" means that the call stopped
   * waiting for a result, because the next scheduled time is near or the program is stopping.
   */
  readonly state: "done" | "failed" | "lost" | "missed" | "covered" | "pending";
  /** Whether this call executed the last run. */
  readonly here: boolean;
  /** The scheduled time. */
  readonly at: Date | undefined;
  /** The member that executed the last run. */
  readonly member: string | undefined;
  /** The work function's return value, if the run succeeded in this call. */
  readonly value: T | undefined;
  /** Explains a failure. */
  readonly message: string | undefined;
}

export interface Leader {
  readonly member: string;
  readonly endpoint: string | undefined;
  readonly token: number;
}

/** A campaign in the background. It keeps the program alive until stop is called. */
export interface Election {
  /** Reports whether this process leads now. It only checks the local clocks, and does no I/O. */
  held(): boolean;
  /** The term that this process holds now, or undefined. Use it for the fencing token. */
  term(): Term | undefined;
  /** The last known leader, or undefined. It may be stale, so use held() to decide whether to work. */
  leader(): Leader | undefined;
  /** Ends the term, waits for the work, and leaves the election. Awaiting it inside the work would deadlock. */
  stop(): Promise<void>;
}

export interface ShardOptions extends Options {
  /** The maximum number of shards that this member holds. */
  max?: number | undefined;
  /** This member's share, relative to the weights of the others. */
  weight?: number | undefined;
}

/** An error from the agent, or from the connection to it. */
export class TenureError extends Error {
  constructor(code: string, message: string, options?: { cause?: unknown });
  /** The agent's code, such as "invalid" or "out_of_order", or one of the client's: "install", "unreachable", "protocol", "taken". */
  readonly code: string;
  /** The current leader, if the code is "taken". Undefined if nobody may lead, for example during a pause. */
  readonly leader?: Leader;
}

/**
 * Waits until this process leads the election, and calls work. When work returns or throws, leadership passes to the next
 * candidate, and the promise settles as work did.
 *
 * If the term is lost or an operator ends it, lead waits for work and campaigns again. If options.signal aborts, lead
 * waits for work and settles as work did; if this process is not leading, it rejects with the signal's reason.
 */
export function lead<T>(election: string, work: (term: Term) => T | PromiseLike<T>, options?: LeadOptions): Promise<T>;

/**
 * Returns the leader of an election, or undefined if it has none. This process does not join it. The answer can be half a
 * second old, so never use it to decide whether this process may work. If all members have died, it can still name one of them
 * for up to a TTL after the first call. The call rejects with the code "unreachable" if the store does not answer within 2 s.
 *
 * Concurrent calls without a signal share one connection to the agent.
 */
export function leader(election: string, options?: Pick<Options, "signal" | "socket" | "program" | "store" | "onError">): Promise<Leader | undefined>;

/**
 * Joins a group of count shards, and calls work for each shard that this process gets. When work returns, its shard is
 * assigned again.
 *
 * The call ends when options.signal aborts, or when work throws during its term. It then stops the work of all shards,
 * waits for it, and rejects with the signal's reason or the error. "tenure shards" shows the error as that shard's failure.
 */
export function shards(group: string, count: number, work: (term: ShardTerm) => unknown, options?: ShardOptions): Promise<never>;

/**
 * Runs work once for the current scheduled time, in one of the processes that call it. Call it from the scheduler of each
 * process, with that scheduler's schedule: a cron expression (with six fields, the first is the seconds), or a period in
 * milliseconds. A period that is not a whole number of seconds causes a warning. "tenure jobs" shows the records.
 *
 * If the process dies during the work, the run is lost, and is repeated only with retry: "lost". The promise rejects if the last run threw
 * in this call, or if the agent cannot be reached. If the store is unreachable, it waits until the next scheduled time or waitTimeoutMs, and
 * then rejects.
 */
export function once<T>(job: string, schedule: string | number, work: (term: JobTerm) => T | PromiseLike<T>, options?: OnceOptions): Promise<OnceResult<T>>;

/**
 * Campaigns in the background until stop is called, and calls work in each term. When work returns or throws, leadership passes to
 * the next candidate. Without work, it holds each term until the term ends. All errors go to options.onError, and the campaign restarts.
 * A repeated error from the agent is reported once a minute.
 */
export function start(election: string, work?: (term: Term) => unknown, options?: StartOptions): Election;
export function start(election: string, options: StartOptions): Election;
