// A queue delivers in order only to a single consumer. These checks apply to routes that keep an order.
import { type ConnectorContext, errors, sessionKey } from "@mqb/sdk";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";

type Context = ConnectorContext<Config, Client>;

const CHECK_INTERVAL_MS = 10_000;
/** With the default heartbeat of 15 seconds, the broker closes a dead connection within this time. */
const DEAD_CONNECTION_MS = 60_000;
const WAS_ALONE = sessionKey<{ waitsUntil?: number }>("was the only consumer");
const WARNED = sessionKey("competing consumers warning");

/**
 * Call it before consuming. If the route was the only consumer before it reconnected, another one is probably its own dead
 * connection, which still holds older messages.
 * @throws A `connection` error until the broker has had the time to requeue those.
 */
export function checkCompetitors(others: number, context: Context): void {
  const { session, clock, target } = context;
  const previous = session.get(WAS_ALONE);
  if (others > 0 && previous) {
    previous.waitsUntil ??= clock.monotonic() + DEAD_CONNECTION_MS;
    const reason = "the previous connection may still hold older messages, so the route waits to keep their order";
    if (clock.monotonic() < previous.waitsUntil) throw errors.UNAVAILABLE({ target, reason });
  }
  recordCompetitors(others, context);
}

/**
 * Looks for consumers that join later.
 * @param countOthers Resolves with `undefined` if the number is not known at the moment.
 * @returns A function that ends the checks.
 */
export function watchCompetitors(countOthers: () => Promise<number | undefined>, context: Context): () => void {
  let cancel = context.clock.timer(CHECK_INTERVAL_MS, check);

  function check(): void {
    cancel = context.clock.timer(CHECK_INTERVAL_MS, check);
    countOthers().then(
      (others) => others !== undefined && recordCompetitors(others, context),
      // The channel reports its own failure.
      () => {},
    );
  }
  return () => cancel();
}

function recordCompetitors(others: number, { session, log, target }: Context): void {
  if (others <= 0) {
    session.set(WAS_ALONE, {});
    return;
  }

  session.delete(WAS_ALONE);
  if (!session.first(WARNED)) return;
  log.warn(
    `${target} has other consumers, so the route cannot keep the order of its messages unless the queue has x-single-active-consumer`,
  );
}
