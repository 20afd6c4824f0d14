import type { OpenContext } from "@mqb/core/plugin";
import { routeFolder, routePositionName } from "@mqb/core/unstable";
import { errors } from "../errors.ts";
import { rethrowFormatError } from "../state/stored-format.ts";

/** A session or queue at a broker that collects messages for a route. */
interface Subscription {
  /** The broker's term for it, for errors. */
  readonly holder: "session" | "queue";
  /** Its name at the broker. Only the name that `routePositionName` derives from the route is checked. */
  readonly name: string;
  /** Tells brokers apart. It is stored, so it must not contain credentials. */
  readonly broker: string;
  /** What the holder receives, such as `topic "a/#"`. It is stored and compared. */
  readonly source: string;
  /** The broker has just created the holder, so it has no earlier subscription. */
  readonly isNew: boolean;
}

/**
 * Detects that a route's source was edited while its session or queue is still subscribed to the old one. Call it before
 * subscribing or binding.
 *
 * It stores the first source in a file under `.mqb`, because brokers do not list subscriptions, and judging by the deliveries
 * would let a sender stop the route. If that file cannot be written, it logs a warning.
 *
 * @example
 * await claimSubscription(context, { holder: "queue", name: queue, broker: host, source: `topic "${topic}"`, isNew });
 *
 * @returns Whether the route had the same subscription before, and the broker has lost it with its messages.
 * @throws `MQB_INVALID_CONFIG` if the holder still receives from another source.
 */
export async function claimSubscription(context: OpenContext, subscription: Subscription): Promise<boolean> {
  const { holder, name, source, isNew } = subscription;
  const { route, log } = context;
  if (name !== routePositionName(route)) return false;

  const path = `${routeFolder(route)}/subscription.json`;
  const noted = await noteOnce(context, path, subscription).catch((error: unknown) => {
    rethrowFormatError(error);
    // The position is at the broker, so the route also works on a read-only file system.
    log.warn(`cannot keep ${path}; if you change what this route reads, rename the route too`, { error });
    return undefined;
  });
  if (noted === undefined || noted === source || isNew) return isNew && noted === source;

  const reason = `it still receives ${noted}, but the route now reads ${source}`;
  const hint = `restore the previous source to read what is queued; for the new one, rename the route or delete the ${holder} at the broker; to receive both, delete ${path}`;
  throw errors.INVALID_CONFIG({ target: `${holder} "${name}"`, reason }, { hint });
}

/** Returns the source that was stored before, if any. A new holder replaces it. */
async function noteOnce(context: OpenContext, path: string, subscription: Subscription): Promise<string | undefined> {
  const { holder, broker, source, isNew } = subscription;
  const key = `${holder}:${broker}`;
  const store = await context.openStore(`file:${path}`, { purpose: "checkpoint", namespace: "subscription" });

  try {
    const [entry] = await store.getMany([key]);
    if (!entry || isNew) await store.putMany([{ key, value: Buffer.from(source) }]);
    return entry && Buffer.from(entry.value).toString();
  } finally {
    await store.close();
  }
}
