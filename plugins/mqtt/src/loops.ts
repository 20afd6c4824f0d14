// Loop prevention. A forwarded message carries a trail: the time, and a keyed fingerprint of each broker and topic on which
// its payload has been. An output does not publish a message whose trail has the fingerprint of its destination. The key is
// unknown to senders, so they cannot create a trail, and a copied one matches only the same bytes on the same topic.

import { createHmac } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { type ConnectorContext, type Message, routeKey, sessionKey } from "@mqb/sdk";
import type { IPublishPacket } from "mqtt";
import type { Client, Publication } from "./client.ts";
import { type Config, topicOf } from "./config.ts";
import { HOPS, HOPS_PROPERTY, TOPIC } from "./convert.ts";
import { filterPattern, isShared } from "./topic.ts";
import { brokerOf } from "./url.ts";

type Context = ConnectorContext<Config, Client>;

const FINGERPRINT_LENGTH = 16;
const MAX_HOPS = 32;
const TRAIL = /^\d{1,15}(?:,[\w-]{16}){1,32}$/;
/** How long an input waits for a publication of this process, and for how long the trail of a retained message applies. */
const RECENT_MS = 60_000;
const LOOPBACK = /^(?:localhost|127\.0\.0\.1|::1)$/;
const LOGGED_ECHO = sessionKey("mqtt echo");
const WARNED = sessionKey("mqtt returned message");

/** The input of a route, as its outputs see it. */
export interface Origin {
  /** Identifies the broker, and is the key of its fingerprints. */
  readonly key: string;
  readonly username: string | undefined;
  readonly filter: string;
}

export const ROUTE_INPUT = routeKey<{ origin?: Origin }>("@mqb/mqtt input", () => ({}));

function subscribers(context: Pick<Context, "local">): Set<TrailReader> {
  return context.local("mqtt subscribers", () => new Set<TrailReader>());
}

/**
 * Finds the trails of an input's messages. MQTT 5 carries them in a user property. MQTT 3.1.1 cannot, so outputs of the same
 * process announce them in `expected`, once per publication. Identical messages are interchangeable, so their order does not
 * matter. An announcement expires, or else a publication that the broker discarded would hide a later identical message.
 */
export class TrailReader {
  readonly key: string;
  private readonly context: Context;
  private readonly pattern: RegExp;
  /** By fingerprint, least recently announced first. */
  private readonly expected = new Map<string, string[]>();

  constructor(context: Context) {
    const filter = topicOf(context.config, context);
    this.context = context;
    this.key = keyOf(context.config);
    this.pattern = filterPattern(filter);
    ROUTE_INPUT.of(context).origin = { key: this.key, username: brokerOf(context.config)?.username, filter };
    // Another member of a shared subscription may receive the message.
    if (!isShared(filter)) subscribers(context).add(this);
  }

  read({ topic, payload, retain, properties }: IPublishPacket): string | undefined {
    const { client, drain } = this.context;
    const announced = this.expected.size > 0 ? this.take(fingerprint(this.key, topic, payload)) : undefined;
    if (announced !== undefined && this.context.config.protocol === "v5") return announced;
    const trail = announced ?? properties?.userProperties?.[HOPS_PROPERTY];
    if (typeof trail !== "string" || !TRAIL.test(trail)) return undefined;
    // A retained message outlives its original, so a new subscription may be restoring the broker that it came from.
    return retain && !client.sessionPresent && (drain || this.isOld(trail)) ? undefined : trail;
  }

  /**
   * Announces a publication that does not bring its trail along, or whose trail a drain would ignore because it is retained.
   * Returns the function that withdraws it.
   */
  expect({ topic, payload, properties, retain }: Publication, trail: string): (() => void) | undefined {
    const { config, drain } = this.context;
    if ((properties && config.protocol === "v5" && !(retain && drain)) || !this.pattern.test(topic)) return undefined;
    for (const [print, trails] of this.expected) {
      if (!this.isOld(trails.at(-1)!)) break;
      this.expected.delete(print);
    }
    const print = fingerprint(this.key, topic, payload);
    const trails = this.expected.get(print) ?? [];
    trails.push(trail);
    this.expected.delete(print);
    this.expected.set(print, trails);
    return () => void this.take(print);
  }

  close(): void {
    subscribers(this.context).delete(this);
  }

  private take(print: string): string | undefined {
    const trails = this.expected.get(print) ?? [];
    let trail = trails.shift();
    while (trail !== undefined && this.isOld(trail)) trail = trails.shift();
    if (trails.length === 0) this.expected.delete(print);
    return trail;
  }

  private isOld(trail: string): boolean {
    return this.context.clock.now() - Number.parseInt(trail, 10) > RECENT_MS;
  }
}

/** What `TrailWriter.next` returns for a message that must not be published. */
export const ECHO = Symbol("echo");

/** Extends the trails of the messages that an output forwards from an MQTT input. */
export class TrailWriter {
  private readonly context: Context;
  private readonly key: string;
  private readonly username: string | undefined;

  constructor(context: Context) {
    this.context = context;
    this.key = keyOf(context.config);
    this.username = brokerOf(context.config)?.username;
  }

  /** Returns the trail with which to publish a message on `topic`, or `undefined` if it is not from an MQTT input. */
  next({ metadata, payload }: Message, topic: string): string | typeof ECHO | undefined {
    const { clock } = this.context;
    const from = metadata.get(TOPIC);
    const origin = from === undefined ? undefined : ROUTE_INPUT.of(this.context).origin;
    if (from === undefined || !origin) return undefined;
    // A hosted broker may give each user a separate topic tree at the same address.
    if (origin.key === this.key && from === topic && origin.username !== this.username) return undefined;
    const hops = metadata.get(HOPS)?.split(",").slice(1) ?? [];
    const [source, destination] = [fingerprint(origin.key, from, payload), fingerprint(this.key, topic, payload)];
    const visit = hops.indexOf(destination);
    if (visit < 0) return [clock.now(), ...[...new Set([...hops, source]), destination].slice(-MAX_HOPS)].join(",");
    this.report(topic, hops[visit - 1] === source);
    return ECHO;
  }

  /** Announces a publication to the inputs of this process. Returns the functions that withdraw it. */
  announce(publication: Publication, trail: string): (() => void)[] {
    const readers = [...subscribers(this.context)].filter(({ key }) => key === this.key);
    return readers.flatMap((reader) => reader.expect(publication, trail) ?? []);
  }

  private report(topic: string, wasForwardedHere: boolean): void {
    const { log, session, target } = this.context;
    if (session.first(LOGGED_ECHO))
      log.info(`messages that came from ${target} are not sent back to it, and are counted as filtered`);
    if (wasForwardedHere && session.first(WARNED))
      log.warn(
        `a message on "${topic}" that this route had forwarded came back, so its broker received it twice; ` +
          "if another machine bridges the other direction, set the same broker_id for each broker on both",
      );
  }
}

function fingerprint(key: string, topic: string, payload: Uint8Array | string): string {
  return createHmac("sha256", key)
    .update(`${topic}\0`)
    .update(payload)
    .digest("base64url")
    .slice(0, FINGERPRINT_LENGTH);
}

/** An address such as `localhost` or `mosquitto` means another broker on another machine, so the default is per machine. */
function keyOf(config: Config): string {
  if (config.broker_id != null) return config.broker_id;
  const addresses = brokerOf(config)!.servers.map(
    ({ host, port }) => `${LOOPBACK.test(host) ? "localhost" : host.toLowerCase()}:${port}`,
  );
  return `${machineSecret()} ${addresses.sort().join(",")}`;
}

/** A value that the processes of one machine share, and that remote senders do not know. */
function machineSecret(): string {
  for (const path of ["/proc/sys/kernel/random/boot_id", "/etc/machine-id"]) {
    try {
      return `${hostname()} ${readFileSync(path, "utf8")}`;
    } catch {
      // Only Linux has these files.
    }
  }
  const { dev, ino, ctimeNs } = statSync(process.execPath, { bigint: true });
  return `${hostname()} ${dev} ${ino} ${ctimeNs}`;
}
