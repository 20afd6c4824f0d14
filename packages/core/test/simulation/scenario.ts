import type { Random } from "../fakes/random.ts";

export const MESSAGES = 40;
export const KEYS = 5;

export type Scenario = ReturnType<typeof chooseScenario>;

/** Chooses a route, one fault and an ending. Messages are numbered from 0, and the key of each is its number modulo `KEYS`. */
export function chooseScenario(random: Random) {
  const source = random.pick("queue", "log", "lossy");
  const sink = random.pick("append", "upsert", "per request");
  const handler = random.pick("none", "none", "plain", "concurrent", "keyed", "keyed batch");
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
    /** Each call of the sink and of the handler takes up to this long. */
    maxLatencyMs: random.pick(0, 30, 400),
    deadLetter: random.pick("none", "none", "writable", "writable", "failing"),
    route: {
      concurrency: random.pick(1, 1, 4),
      batch_size: random.pick(1, 7, 512),
      on_error: random.pick("drop", "fail"),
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
  } as const;
}

/** Whether later messages must wait for a failed one, at least those of its key. */
export function isOrdered({ sink, handler }: Scenario): boolean {
  return sink === "upsert" || handler.startsWith("keyed");
}
