import type { Random } from "../fakes/random.ts";

export const MESSAGES = 40;
const KEYS = 5;
export const SLOW_CALL_MS = 20_000;
const SHORT_DELAYS_MS: readonly number[] = [100, 3000];
const LONG_DELAYS_MS: readonly number[] = [12_000, 5];

export type Scenario = ReturnType<typeof chooseScenario>;

/** Chooses a route, one fault and an ending. Messages are numbered from 0. */
export function chooseScenario(random: Random) {
  const scenario = combineFreely(random);
  const { handler, sink, slowMessage } = scenario;

  // A batch handler and a slow sink take a batch in steps, which a slow call delays.
  const couldContinue = slowMessage !== undefined && handler !== "keyed batch" && sink !== "per request";
  if (!couldContinue || random.chance(0.5)) return { ...scenario, onlyKeyWaits: false };

  // With free slots, room to read and only brief failures, the slow call must hold back nothing but its own key.
  const room = { concurrency: 4, max_attempts: 3, commit_concurrency_limit: 4096, max_in_flight_bytes: 1_000_000 };
  return {
    ...scenario,
    route: { ...scenario.route, ...room },
    fault: "failing twice",
    faultyStep: "handler",
    retry: scenario.retry && { ...scenario.retry, delaysMs: SHORT_DELAYS_MS },
    disturbance: "none",
    ending: random.pick("drain", "run"),
    onlyKeyWaits: true,
  } as const;
}

function combineFreely(random: Random) {
  const source = random.pick("queue", "log", "lossy");
  const sink = random.pick("append", "upsert", "per request");
  const handler = random.pick("none", "none", "plain", "source key", "keyed", "keyed batch");
  const fault = random.pick("invalid", "always failing", "failing twice", "overload", "disconnect");
  const ending = random.pick("drain", "run", "stop");
  const isOutage = fault === "overload" || fault === "disconnect";
  const firstVictim = random.int(0, MESSAGES - 2);
  const secondVictim = random.pick(firstVictim, firstVictim + 1, random.int(0, MESSAGES - 1));

  const disturbance = random.pick(
    ...(["none", "none", "none", "failing commit", "failing receive"] as const),
    ...(source === "log" ? (["rebalance", "lost partition"] as const) : []),
    ...(ending === "stop" ? (["hanging send"] as const) : []),
  );

  return {
    source,
    commitsParts: random.chance(0.5),
    sink,
    /** The sink gets one batch at a time. */
    isSinkOrdered: sink === "upsert" || (sink === "append" && random.chance(0.5)),
    /** One failing record fails its whole write. */
    failsWholly: sink !== "per request" && random.chance(0.5),
    handler,
    resultsPerMessage: handler === "none" ? 1 : random.pick(1, 1, 3),
    keys: chooseKeys(random),
    /** The first call with this message takes `SLOW_CALL_MS`. */
    slowMessage: handler !== "none" && random.chance(0.4) ? random.int(0, 9) : undefined,
    /** Each call of the sink and of the handler takes up to this long. */
    maxLatencyMs: random.pick(0, 30, 400),
    /** Without a `dead_letter`, the route has its letter file. */
    hasDeadLetter: random.chance(0.5),
    /** The first writes of letters fail. */
    lettersFail: random.chance(0.25),
    route: {
      concurrency: random.pick(1, 4),
      batch_size: random.pick(1, 7, 512),
      on_error: random.pick("drop", "fail", undefined),
      max_attempts: random.pick(1, 3, 10),
      commit_concurrency_limit: random.pick(2, 4096, 4096),
      max_in_flight_bytes: random.pick(20, 1_000_000, 1_000_000),
      reconnect_interval_ms: 500,
    },

    fault,
    faultyStep: handler === "none" || isOutage ? "sink" : random.pick("sink", "handler"),
    /** The messages that fail. An outage begins when the sink gets one of them, and then fails all messages. */
    victims: [firstVictim, secondVictim],
    outageMs: random.pick(300, 30_000, Number.POSITIVE_INFINITY),
    disturbance,
    disturbanceAtMs: random.int(0, 1000),
    ending,
    stopAtMs: random.int(0, random.pick(200, 3000)),
    retry: random.chance(0.4) ? chooseRetry(random) : undefined,
    prefetchThreshold: random.pick(1, 1, 5, undefined),
  } as const;
}

/** A `retry` whose messages wait in memory. */
function chooseRetry(random: Random) {
  return { delaysMs: random.pick(SHORT_DELAYS_MS, LONG_DELAYS_MS), hasKey: random.chance(0.5) };
}

/** Returns a random key for each message. In some scenarios, most messages have the same one. */
function chooseKeys(random: Random): number[] {
  const busyShare = random.pick(0, 0, 0.75);
  return Array.from({ length: MESSAGES }, () => (random.chance(busyShare) ? 0 : random.int(0, KEYS - 1)));
}

/** Whether later messages must wait for a failed one, at least those of its key. */
export function isOrdered(scenario: Scenario): boolean {
  return scenario.sink === "upsert" || hasKey(scenario);
}

/** Whether the handler or `retry` has a key. */
export function hasKey({ handler, retry }: Scenario): boolean {
  return handler.includes("key") || retry?.hasKey === true;
}

/** Returns the key of a message. Some of the source's records have none, unless `retry.key` gives them one. */
export function keyOf(number: number, { handler, keys, retry }: Scenario): number | undefined {
  if (handler === "source key" && number % 7 === 6) return retry?.hasKey ? KEYS : undefined;
  return keys[number];
}

/** Returns the previous message with the same key. */
export function predecessorOf(number: number, scenario: Scenario): number | undefined {
  const key = keyOf(number, scenario);
  const earlier = Array.from({ length: key === undefined ? 0 : number }, (_, other) => other);
  return earlier.findLast((other) => keyOf(other, scenario) === key);
}
