import type { OpenContext } from "@mqb/core/plugin";
import { sessionKey } from "@mqb/core/plugin";
import { errors } from "../errors.ts";

const SESSION_KEY = sessionKey<Set<string>>("provisioned");

/** The parts of an endpoint's context that {@link provision} uses. */
export type ProvisionContext = Pick<OpenContext, "session" | "side" | "drain"> & { readonly target: string };

/** A queue, topic, stream, consumer, collection or directory that an endpoint creates if it is missing. */
export interface Resource<T> {
  /** Identifies it in errors and within the endpoint, such as `the queue "orders"`. */
  readonly name: string;
  /** Resolves with `undefined` or `false` if it does not exist. */
  find(): Promise<T | undefined | false>;
  /** Resolves with `undefined` if the server creates it at the first write instead. */
  create(): Promise<T>;
  /** It holds only a reader's position, so a drain creates it too. Default: `false`. */
  readonly isPosition?: boolean;
  /** The server is expected to lose it, like a queue that is not durable, so it is created again. Default: `false`. */
  readonly isTransient?: boolean;
}

/**
 * Finds a resource, or creates it if this route has never seen it. One that is deleted later would come back without its
 * settings, and a drain of a mistyped name would report success.
 *
 * @example
 * await provision(context, { name: `the queue "${queue}"`, find: () => client.has(queue), create: () => client.add(queue) });
 *
 * @throws `MQB_NOT_FOUND` if it was deleted while the route was running, or if it is the missing source of a drain.
 */
export async function provision<T>(context: ProvisionContext, resource: Resource<T>): Promise<T> {
  const { session, target } = context;
  const { name } = resource;
  const seen = session.ensure(SESSION_KEY, () => new Set());
  // Read first, because a concurrent call may create the resource after `find` has missed it.
  const existed = seen.has(name);
  let found = await resource.find();
  if (found === undefined || found === false) {
    if (existed && !resource.isTransient) {
      const hint = "create it again, or restart the route to create it with default settings";
      throw errors.NOT_FOUND({ target, reason: `${name} was deleted while the route was running` }, { hint });
    }
    if (context.side === "input" && context.drain && !resource.isPosition)
      throw errors.NOT_FOUND({ target, reason: `a drain does not create ${name}` });
    found = await resource.create();
  }
  if (found !== undefined) seen.add(name);
  return found;
}
