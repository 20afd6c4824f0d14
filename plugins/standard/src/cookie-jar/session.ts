import type { Message, MessageBatch, Metadata } from "@mqb/sdk";
import { withMetadata } from "../batch/with-metadata.ts";
import type { CookieJarSettings } from "./config.ts";
import type { Jar } from "./jar.ts";

/** Applies a jar to message metadata. */
export class Session {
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

  /** Stores the cookies of a reply and applies `export_metadata_prefix`. */
  applyToReply(message: Message): Message {
    this.capture(message.metadata);
    const exported = this.exported();
    return exported.length > 0 ? message.with({ metadata: exported }) : message;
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
    return added.length > 0 ? new Map([...metadata, ...added]) : undefined;
  }

  private exported(): (readonly [string, string])[] {
    const { export_metadata_prefix: prefix } = this.settings;
    if (prefix == null) return [];
    return Array.from(this.jar.all(), ([name, value]) => [prefix + name, value] as const);
  }
}
