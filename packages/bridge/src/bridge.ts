import { uris } from "@mqb/config/uri";
import * as core from "@mqb/core";
import { findReceivedError, isUnfinished, toMessage } from "@mqb/core/unstable";
import standard from "@mqb/standard";
import { errors, SendBatchError, sendFailed } from "./errors.ts";
import { type CodeComponents, createCodeRegistry } from "./registry/code-registry.ts";
import { describeTarget, type Target } from "./target-config.ts";
import { Targets } from "./targets.ts";

export interface BridgeOptions extends Omit<core.BridgeOptions, "registry"> {
  /** The connectors and other plugins to use. `@mqb/standard` and the short form of routes are always included. */
  readonly plugins?: readonly (core.Plugin | { readonly default: core.Plugin })[];
}

export interface SendOptions {
  /** Makes the call reject with the signal's reason. A message that is already being written may still arrive. */
  readonly signal?: AbortSignal | undefined;
}

/** Runs routes and sends messages. Routes, connections and in-process topics belong to it; nothing is global. */
export interface Bridge extends core.Bridge, CodeComponents, AsyncDisposable {
  /**
   * Sends a message, and resolves when the target has accepted it. Calls may overlap: those that wait are written together,
   * in the order of the calls. A failed send is not repeated.
   *
   * A target opens at its first use and stays open until `stop()`, so never build one from data.
   * @throws `MQB_BRIDGE_SEND_FAILED`, with the reason as its `cause`.
   */
  send(target: Target, body: core.Body, options?: SendOptions): Promise<void>;
  /**
   * Sends several messages, like `send`.
   * @throws A `SendBatchError` if any message has failed. The others may have arrived.
   */
  sendBatch(target: Target, bodies: readonly core.Body[], options?: SendOptions): Promise<void>;
  /**
   * Sends a message to a target that replies, and returns the reply.
   * @throws A `ReplyError` for an error reply, `MQB_BRIDGE_NO_REPLY` if the target does not reply, and otherwise like `send`.
   */
  request(target: Target, body: core.Body, options?: SendOptions): Promise<core.Message>;
  /**
   * Stops the routes, whose handlers can still send. Then waits for the pending sends, and flushes and closes the targets.
   * Each of the two waits lasts at most `graceMs`. Sends that are still pending then reject, and so do all later ones.
   * @throws If a target could not be flushed or closed, so that messages that it has accepted may not be durable.
   */
  stop(options?: core.StopOptions): Promise<readonly core.RouteResult[]>;
}

/**
 * Creates a bridge.
 * @example
 * const bridge = createBridge({ plugins: [kafka] });
 * await bridge.route("ship", { from: ORDERS, handler: event(order, ship), concurrency: 16, dead_letter: DEAD }).start();
 * await bridge.send(`${ORDERS}?key=id`, { id: "a" });
 * await bridge.stop();
 */
export function createBridge({ plugins = [], ...options }: BridgeOptions = {}): Bridge {
  const { registry, components } = createCodeRegistry([standard, uris, ...plugins]);
  const bridge = core.createBridge({ ...options, registry });
  const stopRoutes = bridge.stop.bind(bridge);
  const targets = new Targets(bridge, options.clock ?? core.systemClock);

  async function sendOne(target: Target, body: core.Body, { signal }: SendOptions = {}) {
    const message = toMessage(body, "the caller");
    const [outcome = core.ACCEPTED] = await targets.send(target, [message], signal);
    return { message, outcome };
  }

  function failure(target: Target, cause: unknown): core.MqbError {
    return sendFailed(describeTarget(target), cause, options.redact);
  }

  async function send(target: Target, body: core.Body, sendOptions?: SendOptions): Promise<void> {
    const { outcome } = await sendOne(target, body, sendOptions);
    if (outcome.type === "failed") throw failure(target, outcome.error);
  }

  async function sendBatch(target: Target, bodies: readonly core.Body[], { signal }: SendOptions = {}): Promise<void> {
    if (bodies.length === 0) return;

    const messages = bodies.map((body) => toMessage(body, "the caller"));
    const outcomes = await targets.send(target, messages, signal);
    const failures = outcomes.filter((outcome) => outcome.type === "failed");

    // A handler that lets the error propagate must be retried unless every failed message is invalid.
    const decisive = failures.find(isUnfinished) ?? failures[0];
    if (decisive) throw new SendBatchError(failure(target, decisive.error), outcomes);
  }

  async function request(target: Target, body: core.Body, sendOptions?: SendOptions): Promise<core.Message> {
    const { message, outcome } = await sendOne(target, body, sendOptions);
    if (outcome.type === "replied") return outcome.message;
    if (!("error" in outcome) || !outcome.error) throw errors.NO_REPLY({ id: message.id });
    throw findReceivedError(outcome.error) ?? failure(target, outcome.error);
  }

  async function stop(stopOptions?: core.StopOptions): Promise<readonly core.RouteResult[]> {
    const results = stopRoutes(stopOptions);
    await targets.closeAfter(results, stopOptions?.graceMs ?? options.graceMs);
    return await results;
  }

  const dispose = async (): Promise<void> => void (await stop());
  return Object.assign(bridge, components, { send, sendBatch, request, stop, [Symbol.asyncDispose]: dispose });
}
