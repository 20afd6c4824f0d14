import { describe, expect, it } from "vitest";
import type { FailurePolicy, Verdict } from "../../src/contract/failures.ts";
import { decide, type Failure, type History } from "../../src/route/failure/decide.ts";

/** The facts of one row. The others are those of `DEFAULTS`. */
type Facts = Partial<FailurePolicy & Failure & History>;
type Row = [name: string, facts: Facts, message: Verdict["message"], route: Verdict["route"], rest?: Partial<Verdict>];

/** The first failure of a queue's message in the output of a route without `dead_letter`. */
const DEFAULTS: FailurePolicy & History & Pick<Failure, "step"> = {
  afterNack: "redelivered",
  losesAtStop: false,
  retries: true,
  maxAttempts: 3,
  hasDeadLetter: false,
  hasLetterFile: false,
  limitsDeliveries: false,
  afterLastAttempt: "nack",
  onInvalid: "drop",
  givesUp: false,
  step: "output",
  failures: 1,
  attempts: 1,
  outages: 1,
  outageMs: 0,
  letGoInARow: 0,
  msSinceLetGo: 0,
};

const LOG: Facts = { afterLastAttempt: "retry" };
const LOSSY: Facts = { afterNack: "lost", afterLastAttempt: "drop" };
const LISTENER: Facts = { afterNack: "returned", retries: false };
const REQUEST: Facts = { hasRequester: true };
const LETTERS: Facts = { hasDeadLetter: true };
const DRAIN: Facts = { givesUp: true };
const FAIL: Facts = { onInvalid: "fail" };
const LAST: Facts = { failures: 3, attempts: 3 };
const EXHAUSTED: Facts = { isExhausted: true };
const BROKEN: Facts = { ...LAST, letGoInARow: 100, msSinceLetGo: 59_999 };
const LOST: Facts = { needsReconnect: true };
const THROTTLED: Facts = { ...DRAIN, isThrottled: true, outages: 10 };
const FILE: Facts = { hasLetterFile: true };
const QUORUM: Facts = { limitsDeliveries: true };
const SAVED = { isSaved: true };
const REPLY = { sendsErrorReply: true };

// biome-ignore format: one row per line
const TABLE: Record<Failure["class"], Row[]> = {
  invalid: [
    ["with dead_letter", { ...LETTERS, ...FAIL }, "dead_letter", "continue"],
    ["by default", {}, "reject", "continue", { isTolerated: false }],
    ["by default, with a letter file", FILE, "reject", "continue", SAVED],
    ["with on_error: drop and a letter file", { ...FILE, onInvalid: "tolerate" }, "reject", "continue"],
    ["with on_error: fail and a letter file", { ...FILE, ...FAIL }, "nack", "fail"],
    ["with on_error: fail, from a live subscription", { ...FILE, ...FAIL, losesAtStop: true }, "nack", "fail", SAVED],
    ["with on_error: fail, from a quorum queue", { ...FILE, ...FAIL, ...QUORUM }, "reject", "continue", SAVED],
    ["in a copy from a quorum queue", { ...FAIL, ...QUORUM }, "nack", "fail"],
    ["of a request, with a letter file", { ...FILE, ...REQUEST }, "reject", "continue", REPLY],
    ["of an injected message, with a letter file", { ...FILE, hasCaller: true }, "reject", "continue"],
    ["with on_error: drop", { onInvalid: "tolerate" }, "reject", "continue", { isTolerated: true }],
    ["with on_error: fail", FAIL, "nack", "fail"],
    ["with on_error: fail, without redelivery", { ...FAIL, ...LOSSY }, "reject", "continue", { isTolerated: false }],
    ["with on_error: fail, from a listener", { ...FAIL, ...LISTENER }, "return", "continue"],
    ["with on_error: fail, of a request", { ...FAIL, ...REQUEST }, "return", "continue", REPLY],
    ["of a request", REQUEST, "reject", "continue", REPLY],
    ["in a component that drops", { ...LETTERS, ...FAIL, onError: "drop" }, "reject", "continue", { isTolerated: true }],
    ["in a component that fails", { onInvalid: "tolerate", onError: "fail" }, "nack", "fail"],
    ["of an unexpected change", { isUnexpectedChange: true }, "nack", "fail"],
    ["of an unexpected change, with on_error: drop", { isUnexpectedChange: true, onInvalid: "tolerate" }, "reject", "continue"],
    ["that is shared", { ...LETTERS, isShared: true }, "retry", "continue"],
    ["that is shared, from a listener", { ...LISTENER, isShared: true }, "reject", "continue"],
  ],
  transient: [
    ["at first", LETTERS, "retry", "continue", { delayMs: 20 }],
    ["before the last attempt", { failures: 2, attempts: 2 }, "retry", "continue", { delayMs: 40 }],
    ["at first, without redelivery", LOSSY, "retry", "continue"],
    ["with a requested delay", { retryAfterMs: 2000 }, "retry", "continue", { delayMs: 2000 }],
    ["at last, with dead_letter", { ...LAST, ...LETTERS, ...DRAIN }, "dead_letter", "continue"],
    ["at last, from a queue", LAST, "nack", "continue", { delayMs: 0 }],
    ["at last, from a log or on an ordered route", { ...LAST, ...LOG }, "retry", "continue", { delayMs: 80 }],
    ["at last, without redelivery", { ...LAST, ...LOSSY }, "drop", "continue"],
    ["at last, from a queue, with a letter file", { ...LAST, ...FILE }, "nack", "continue"],
    ["at last, without redelivery, with a letter file", { ...LAST, ...LOSSY, ...FILE }, "drop", "continue", SAVED],
    ["at last, in a drain", { ...LAST, ...DRAIN }, "nack", "fail"],
    ["at last, in a drain of a log", { ...LAST, ...DRAIN, ...LOG }, "nack", "fail"],
    ["at last, in a drain without redelivery", { ...LAST, ...DRAIN, ...LOSSY }, "drop", "continue"],
    ["that is shared", { ...LETTERS, isShared: true, failures: 9, attempts: 3 }, "retry", "continue", { delayMs: 160 }],
    ["that is exhausted", EXHAUSTED, "nack", "continue", { delayMs: 10_000 }],
    ["that is exhausted, with dead_letter", { ...EXHAUSTED, ...LETTERS }, "dead_letter", "continue"],
    ["that is exhausted, in a drain", { ...EXHAUSTED, ...DRAIN }, "nack", "fail"],
    ["after 99 in a row", { ...BROKEN, letGoInARow: 99 }, "nack", "continue"],
    ["after 99 in a row, in a drain", { ...BROKEN, ...LETTERS, ...DRAIN, letGoInARow: 99 }, "dead_letter", "continue"],
    ["of a broken target", BROKEN, "retry", "continue"],
    ["of a broken target, with dead_letter", { ...BROKEN, ...LETTERS }, "retry", "continue"],
    ["of a broken target, after a minute", { ...BROKEN, msSinceLetGo: 60_000 }, "nack", "continue"],
    ["of a broken target, in a drain", { ...BROKEN, ...LETTERS, ...DRAIN }, "nack", "fail"],
    ["of a broken target, without redelivery", { ...BROKEN, ...LETTERS, ...LOSSY }, "dead_letter", "continue"],
    ["of a broken target, of a request", { ...BROKEN, ...LETTERS, ...REQUEST }, "dead_letter", "continue"],
    ["from a listener", { ...LISTENER, ...LETTERS }, "nack", "continue"],
    ["of an injected message", { hasCaller: true }, "nack", "continue"],
    ["of a request", REQUEST, "return", "continue", REPLY],
  ],
  outage: [
    ["however long it lasts", { ...LETTERS, failures: 99, outages: 99 }, "retry", "continue", { delayMs: 10_000 }],
    ["that is exhausted", { ...LETTERS, ...EXHAUSTED }, "retry", "continue"],
    ["with a requested delay of an hour", { retryAfterMs: 3_600_000 }, "retry", "continue", { delayMs: 900_000 }],
    ["of the connection", { ...LOST, ...LETTERS }, "nack", "reconnect"],
    ["of the connection, without redelivery", { ...LOST, ...LOSSY }, "drop", "reconnect"],
    ["of the connection, without redelivery, with dead_letter", { ...LOST, ...LOSSY, ...LETTERS }, "dead_letter", "reconnect"],
    ["in a drain, nine times", { ...DRAIN, outages: 9 }, "retry", "continue"],
    ["in a drain, ten times", { ...DRAIN, ...LETTERS, outages: 10 }, "nack", "fail"],
    ["in a drain with more attempts", { ...DRAIN, outages: 10, maxAttempts: 11 }, "retry", "continue"],
    ["in a throttled drain", { ...THROTTLED, outageMs: 74_999 }, "retry", "continue"],
    ["in a throttled drain, after 75 s", { ...THROTTLED, outageMs: 75_000 }, "nack", "fail"],
    ["in a drain, with a requested delay of an hour", { ...DRAIN, retryAfterMs: 3_600_000 }, "nack", "fail"],
    ["from a listener", LISTENER, "nack", "continue"],
    ["of a request", { ...REQUEST, ...LETTERS }, "return", "continue", REPLY],
    ["of a request's output connection", { ...REQUEST, ...LOST }, "return", "reconnect", REPLY],
    ["of a request's handler connection", { ...REQUEST, ...LOST, step: "handler" }, "return", "continue", REPLY],
  ],
  skipped: [
    ["from a queue", LETTERS, "nack", "continue"],
    ["without redelivery", LOSSY, "drop", "continue"],
    ["without redelivery, with dead_letter", { ...LOSSY, ...LETTERS }, "dead_letter", "continue"],
    ["of a live subscription at a reconnect", { ...FILE, losesAtStop: true }, "nack", "continue"],
    ["of a live subscription at a stop", { ...FILE, losesAtStop: true, isStop: true }, "nack", "continue", SAVED],
  ],
  config: [
    ["from a queue", LETTERS, "nack", "fail"],
    ["without redelivery, with dead_letter", { ...LOSSY, ...LETTERS }, "dead_letter", "fail"],
  ],
  end: [["from a queue", LETTERS, "nack", "end"]],
};

describe.each(Object.keys(TABLE) as Failure["class"][])("a failure of the class %s", (failureClass) => {
  it.each(TABLE[failureClass])("%s", (_, facts, message, route, rest = {}) => {
    const all = { ...DEFAULTS, ...facts, class: failureClass };
    expect(decide(all, all, all)).toMatchObject({ message, route, ...rest });
    expect(decide(all, all, all).isSaved).toBe(rest.isSaved);
  });
});
