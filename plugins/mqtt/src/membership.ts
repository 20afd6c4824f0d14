import { type ConnectorContext, errors, Notifier, once, sessionKey, sleep, withTimeout } from "@mqb/sdk";
import { Client } from "./client.ts";
import { type Config, ephemeralSetting, leavesSubscription, topicOf } from "./config.ts";
import { identity } from "./identity.ts";

/** Some brokers send the next queued messages in the background. */
const QUIET_MS = 100;
/** The route gives a source 900 ms to close. */
const CLOSE_TIMEOUT_MS = 800;
const RETIRE_TIMEOUT_MS = 10_000;
const MEMBERSHIP = sessionKey<AsyncDisposable>("mqtt membership");

/**
 * Leaves a shared subscription. A broker such as Mosquitto assigns messages to every subscribed session, even a disconnected
 * one, and never passes them on. So a replica that stops unsubscribes first, and then delivers the rest of its queue.
 */
export class Membership implements AsyncDisposable {
  /** The replica has started to leave, and waits for the route's acks. */
  isLeaving = false;
  private readonly context: ConnectorContext<Config, Client>;
  private readonly unacked: () => number;
  private readonly changed: Notifier;
  private readonly closing = new AbortController();
  private hasUnsubscribed = false;
  private failure: unknown;

  /** @param unacked Returns the number of received messages that the route has not acknowledged. */
  constructor(context: ConnectorContext<Config, Client>, unacked: () => number) {
    this.context = context;
    this.unacked = unacked;
    this.changed = new Notifier(context.clock);
    // A route that is stopped between two connections closes no source, but it disposes its session.
    context.session.set(MEMBERSHIP, this);
  }

  /** Whether the route is ending, and no successor takes over the session. */
  get mustLeave(): boolean {
    const { config, drain, path } = this.context;
    const closing = this.context.closing();
    if (!leavesSubscription(config, this.context) || closing?.reason === "reconnect") return false;
    if (drain) return true;

    const stop = closing?.stopRequest;
    if (!stop) return false;
    if (!stop.nextInput || ephemeralSetting(config)) return true;
    // The successor of a nested input is unknown. Staying keeps its messages.
    if (path !== "input") return false;
    return stop.nextInput.type !== "mqtt" || sessionOf(stop.nextInput.config as Config) !== sessionOf(config);
  }

  onAck(): void {
    if (this.isLeaving) this.changed.notify();
  }

  /** Resolves when the broker has no further message for the session. */
  async leave(): Promise<void> {
    const { client, clock } = this.context;
    const { signal } = this.closing;
    this.isLeaving = true;
    await this.unsubscribe();
    if (!this.hasUnsubscribed) return client.ignoreMessages();

    // MQTT does not report the length of a queue. It is empty if nothing arrives although nothing is in flight.
    let received: number;
    do {
      await this.changed.until(() => this.unacked() === 0, signal);
      received = client.counts.received;
      // With QoS 2, the first exchange completes the acks.
      const isOpen = (await client.roundTrip()) && (await sleep(clock, QUIET_MS, signal)) && (await client.roundTrip());
      if (!isOpen) return;
    } while (client.counts.received > received);
  }

  /** Leaves without delivering, if the route could not do so in time, and reports what stays behind. */
  async close(): Promise<void> {
    this.closing.abort();
    if (this.mustLeave) await this.finish();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();

    // A route that failed may be restarted, so it stays subscribed.
    const { client, config, drain, log, target } = this.context;
    if (drain || ephemeralSetting(config) || this.context.closing()?.stopRequest) return;
    log.warn(`the broker keeps assigning messages of ${target} to the client id "${client.mqtt.options.clientId}"`);
  }

  private readonly unsubscribe = once(async () => {
    try {
      await this.context.client.unsubscribe(topicOf(this.context.config, this.context));
      this.hasUnsubscribed = true;
    } catch (error) {
      this.failure = error;
    }
  });

  private readonly finish = once(async () => {
    const { client, clock, target } = this.context;
    client.ignoreMessages();
    client.resume();

    // The round trip counts the messages that were still in transit.
    const leaving = this.unsubscribe().then(() => client.roundTrip());
    await withTimeout(clock, CLOSE_TIMEOUT_MS, leaving, () => errors.TIMEOUT({ target })).catch((error: unknown) => {
      this.failure ??= error;
    });
    this.report();
  });

  private report(): void {
    const { client, config, log, target } = this.context;
    const { clientId } = client.mqtt.options;
    const remaining = this.unacked() + client.counts.ignored;
    if (ephemeralSetting(config)) {
      if (remaining > 0)
        log.warn(`at least ${remaining} messages of ${target} were not delivered, and end with the session`);
      return;
    }

    const remedy = `start a replica with the client id "${clientId}" before that session expires`;
    if (!this.hasUnsubscribed) {
      const message = `cannot leave ${target}, so the broker keeps assigning messages to this replica; ${remedy}`;
      log.warn(message, { error: this.failure });
    } else if (remaining > 0) {
      log.warn(`left ${target}, but at least ${remaining} messages remain that no other replica receives; ${remedy}`);
    } else {
      log.info(`left ${target}; the broker discards its messages unless another replica is subscribed`);
    }
  }
}

/**
 * Unsubscribes the session that has the route's id without a replica's suffix. A drain of the route or mq-bridge leaves it
 * behind, and it would take a share of the messages that no process reads.
 */
export async function retireRouteSession(context: ConnectorContext<Config, Client>): Promise<void> {
  const { config, clock, log, target } = context;
  let client: Client | undefined;
  try {
    const asDrain = { ...context, drain: {}, fail: () => {} };
    const connected = await Client.connect(config, asDrain);
    client = connected;
    if (!connected.sessionPresent) return;

    // Its messages stay unacknowledged. The round trip counts those that were in transit.
    connected.resume();
    const leaving = connected.unsubscribe(topicOf(config, context)).then(() => connected.roundTrip());
    await withTimeout(clock, RETIRE_TIMEOUT_MS, leaving, () => errors.TIMEOUT({ target }));
  } catch (error) {
    // The broker may restrict client ids, or another replica that starts has taken over.
    log.debug(`cannot unsubscribe the session that a drain of ${target} uses`, { error });
  } finally {
    client?.destroy();
  }

  if (!client?.counts.ignored) return;
  const session = `the session "${client.mqtt.options.clientId}" of an earlier drain or of mq-bridge`;
  const remedy = "before it expires, drain this route once with keep_subscription: false";
  log.warn(`at least ${client.counts.ignored} messages of ${target} remain in ${session}; ${remedy}`);
}

/** The settings that select the session and its subscription. */
function sessionOf(config: Config): string {
  return JSON.stringify([identity(config), config.client_id, config.clean_session]);
}
