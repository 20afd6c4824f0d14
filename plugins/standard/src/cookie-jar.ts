import {
  type Clock,
  defineMiddleware,
  field,
  integer,
  type Message,
  type MessageBatch,
  type Metadata,
  type OpenContext,
  replied,
  sessionKey,
  wrapConsumer,
  wrapPublisher,
} from "@mqb/sdk";
import { RECEIVED_PREFIX, WITHHELD_PREFIX, withMetadata } from "@mqb/sdk/unstable";
import * as z from "zod";

const key = z.string().min(1, { error: "expected a metadata key" });

export const cookieJarSchema = z.strictObject({
  shared_scope: z
    .string()
    .nullish()
    .meta({
      description: "Jars with the same scope share their entries. By default, each middleware has its own jar.",
      examples: ["login-session"],
    }),
  cookie_metadata_key: field(key, "cookie", { description: "Metadata key for outgoing cookies." }),
  set_cookie_metadata_key: field(key, "set-cookie", {
    description: "Metadata key for incoming cookies, one per line.",
  }),
  capture_metadata_keys: field(z.array(key), [], {
    description: "Additional metadata keys whose values are stored.",
    examples: [["x-csrf-token"]],
  }),
  export_metadata_prefix: z
    .string()
    .nullish()
    .meta({
      description:
        "Copies all entries into the metadata as `<prefix>cookie.<name>` and `<prefix>value.<key>`. They are forwarded with the message, including to a dlq.",
      examples: ["session."],
    }),
  inject_metadata: field(
    z.record(key, z.string()),
    {},
    {
      description:
        "Maps metadata keys to jar entries: `cookie.<name>` or `value.<key>`. A bare name matches a value, then a cookie. Existing metadata is not overwritten.",
      examples: [{ "x-csrf-token": "value.x-csrf-token" }],
    },
  ),
  max_cookies: field(integer(0), 256, {
    description: "Maximum number of cookies and values; the oldest entries are evicted.",
  }),
});

export type CookieJarConfig = z.input<typeof cookieJarSchema>;
type CookieJarSettings = z.output<typeof cookieJarSchema>;

export const cookieJar = defineMiddleware({
  description: "Stores cookies and other session values and adds them to later messages",
  schema: cookieJarSchema,
  readOnly: true,
  preservesPayload: true,
  effects: () => ({ writes: { metadata: ["generated"] } }),
  input(inner, settings, context) {
    const session = new CookieSession(settings, getJar(settings, context));
    return wrapConsumer(inner, {
      async receive(max, signal) {
        const delivery = await inner.receive(max, signal);
        const batch = session.apply(delivery.batch);
        if (batch === delivery.batch) return delivery;
        return {
          batch,
          commit: (dispositions) => delivery.commit(dispositions),
          commitPart: delivery.commitPart?.bind(delivery),
        };
      },
    });
  },
  output(inner, settings, context) {
    const session = new CookieSession(settings, getJar(settings, context));
    const repliesToSenders = context.routeInput?.replies ?? false;
    return wrapPublisher(inner, {
      // The inner publisher receives a different batch.
      unsafePrepareSend() {},
      async send(batch, signal) {
        const outcomes = await inner.send(session.apply(batch), signal);
        return outcomes?.map((outcome) =>
          outcome.type === "replied" ? replied(session.applyToReply(outcome.message, repliesToSenders)) : outcome,
        );
      },
    });
  },
});

const JAR = sessionKey<Jar>("cookie jar");

/** A jar outlives a reconnect. */
function getJar({ shared_scope: scope }: CookieJarSettings, { local, session, clock }: OpenContext): Jar {
  const create = () => new Jar(clock);
  return scope == null ? session.ensure(JAR, create) : local(`cookie_jar ${scope}`, create);
}

/** Applies a jar to message metadata. */
class CookieSession {
  private readonly settings: CookieJarSettings;
  private readonly jar: Jar;

  constructor(settings: CookieJarSettings, jar: Jar) {
    this.settings = settings;
    this.jar = jar;
  }

  /** Processes messages in order: stores their cookies and values, then adds the jar's current entries. */
  apply(batch: MessageBatch): MessageBatch {
    let isChanged = false;
    const changed = new Array<Metadata | undefined>(batch.length);
    for (let i = 0; i < batch.length; i++) {
      const metadata = batch.metadata(i);
      this.capture(metadata);
      changed[i] = this.enrich(metadata);
      isChanged ||= changed[i] !== undefined;
    }
    return isChanged ? withMetadata(batch, (index) => changed[index]) : batch;
  }

  /**
   * Stores the cookies of a reply and applies `export_metadata_prefix`.
   * @param withholdsCookies The reply may reach a sender, who must not get the route's session.
   */
  applyToReply(message: Message, withholdsCookies: boolean): Message {
    const { set_cookie_metadata_key: key, max_cookies: maxEntries } = this.settings;
    const withheld = message.metadata.get(WITHHELD_PREFIX + key);
    if (withheld !== undefined) this.jar.setCookies(withheld, maxEntries);
    this.capture(message.metadata);
    for (const name of this.settings.capture_metadata_keys) {
      const token = message.metadata.get(WITHHELD_PREFIX + name);
      if (token !== undefined) this.jar.setValue(name, token, maxEntries);
    }

    const changes: (readonly [string, string | undefined])[] = this.exported();
    const cookies = message.metadata.get(key);
    if (withholdsCookies && cookies !== undefined) changes.push([key, undefined], [WITHHELD_PREFIX + key, cookies]);
    return changes.length > 0 ? message.with({ metadata: changes }) : message;
  }

  private capture(metadata: Metadata): void {
    if (metadata.size === 0) return;
    const {
      cookie_metadata_key,
      set_cookie_metadata_key,
      capture_metadata_keys,
      max_cookies: maxEntries,
    } = this.settings;
    const sent = metadata.get(cookie_metadata_key);
    if (sent !== undefined) this.jar.storeCookies(sent, maxEntries);
    const set = metadata.get(set_cookie_metadata_key);
    if (set !== undefined) this.jar.setCookies(set, maxEntries);
    for (const key of capture_metadata_keys) {
      const value = metadata.get(key);
      if (value !== undefined) this.jar.setValue(key, value, maxEntries);
    }
  }

  /** Returns the metadata with the jar's entries added, or undefined if it is unchanged. */
  private enrich(metadata: Metadata): Metadata | undefined {
    const added: (readonly [string, string])[] = this.exported();
    const cookies = this.jar.header();
    if (cookies !== undefined) added.push([this.settings.cookie_metadata_key, cookies]);
    for (const [key, name] of Object.entries(this.settings.inject_metadata)) {
      const value = metadata.has(key) ? undefined : this.jar.find(name);
      if (value !== undefined) added.push([key, value]);
    }
    if (added.length === 0) return undefined;

    // The entries are the route's own, even if a sender supplied the same value.
    const enriched = new Map([...metadata, ...added]);
    for (const [key] of added) enriched.delete(RECEIVED_PREFIX + key);
    return enriched;
  }

  private exported(): (readonly [string, string])[] {
    const { export_metadata_prefix: prefix } = this.settings;
    if (prefix == null) return [];
    return Array.from(this.jar.all(), ([name, value]) => [prefix + name, value] as const);
  }
}

const COOKIE = "cookie.";
const VALUE = "value.";
/** Control characters would allow header injection. */
const CONTROL = /[\u0000-\u001f\u007f]/;

interface Entry {
  readonly value: string;
  /** Unix milliseconds. */
  readonly expiresAt: number;
}

/** The cookies and values of one session. The key prefixes `cookie.` and `value.` prevent collisions. */
class Jar {
  private readonly clock: Clock;
  /** Oldest entry first. */
  private readonly entries = new Map<string, Entry>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Stores `set-cookie` lines. A `Max-Age` of 0 or less deletes the cookie; `Expires` is ignored. */
  setCookies(lines: string, maxEntries: number): void {
    for (const line of lines.split("\n")) {
      const [pair = "", ...attributes] = line.split(";");
      const cookie = parsePair(pair);
      if (cookie) this.set(COOKIE + cookie.name, cookie.value, maxAge(attributes), maxEntries);
    }
  }

  /** Stores the cookies of a `cookie` header. */
  storeCookies(header: string, maxEntries: number): void {
    for (const pair of header.split(";")) {
      const cookie = parsePair(pair);
      if (cookie) this.set(COOKIE + cookie.name, cookie.value, undefined, maxEntries);
    }
  }

  setValue(key: string, value: string, maxEntries: number): void {
    this.set(VALUE + key, value, undefined, maxEntries);
  }

  /** `a=1; b=2`; undefined when there is no cookie. */
  header(): string | undefined {
    const cookies: string[] = [];
    for (const [name, value] of this.all()) {
      if (name.startsWith(COOKIE)) cookies.push(`${name.slice(COOKIE.length)}=${value}`);
    }
    return cookies.length > 0 ? cookies.join("; ") : undefined;
  }

  /** Looks up a prefixed name, or a value or cookie with that bare name. */
  find(name: string): string | undefined {
    const now = this.clock.now();
    for (const full of [name, VALUE + name, COOKIE + name]) {
      const entry = this.entries.get(full);
      if (entry && entry.expiresAt > now) return entry.value;
    }
    return undefined;
  }

  *all(): Generator<readonly [name: string, value: string]> {
    const now = this.clock.now();
    for (const [name, { value, expiresAt }] of this.entries) {
      if (expiresAt > now) yield [name, value];
      else this.entries.delete(name);
    }
  }

  private set(name: string, value: string, seconds: number | undefined, maxEntries: number): void {
    this.entries.delete(name);
    if (seconds !== undefined && seconds <= 0) return;
    const expiresAt = seconds === undefined ? Number.POSITIVE_INFINITY : this.clock.now() + seconds * 1000;
    this.entries.set(name, { value, expiresAt });
    for (const oldest of this.entries.keys()) {
      if (this.entries.size <= maxEntries) break;
      this.entries.delete(oldest);
    }
  }
}

function parsePair(text: string): { readonly name: string; readonly value: string } | undefined {
  const equals = text.indexOf("=");
  if (equals < 0) return undefined;
  const name = text.slice(0, equals).trim();
  const value = text.slice(equals + 1).trim();
  return name === "" || CONTROL.test(name) || CONTROL.test(value) ? undefined : { name, value };
}

/** Returns the last `Max-Age` in seconds, or undefined if it is missing or invalid. */
function maxAge(attributes: readonly string[]): number | undefined {
  let seconds: number | undefined;
  for (const attribute of attributes) {
    const match = /^\s*max-age\s*=\s*(-?\d+)\s*$/i.exec(attribute);
    if (match) seconds = Number(match[1]);
  }
  return seconds;
}
