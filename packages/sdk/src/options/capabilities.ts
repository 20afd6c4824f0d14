import type {} from "@mqb/core/slots";

declare module "@mqb/core/slots" {
  interface InputCapabilitiesSlot extends SdkInputCapabilities {}
  interface OutputCapabilitiesSlot extends SdkOutputCapabilities {}
  interface EndpointHintsSlot extends SdkEndpointHints {}
}

/** The members of `InputCapabilities` that only plugins and commands read. An omitted flag counts as `false`. */
export interface SdkInputCapabilities {
  /** The `changes` are decoded from what senders wrote, so any names of tables are their choice. */
  readonly forwardsChanges?: boolean;
  /** The route asked for the metadata `mqb.change.old_row`. */
  readonly oldRows?: boolean;
  /** Payloads are MongoDB documents: `_id` is their key, and values such as `{"$oid":…}` are Extended JSON. */
  readonly extendedJson?: boolean;
  /**
   * Senders may not set `mqb.*` metadata. A middleware that restores metadata from a payload must then remove it too, with
   * `acceptMetadata`.
   */
  readonly untrusted?: boolean;
  /** A sentence on the records that the source can fail to notice, and so never reads. `mqb explain` shows it. */
  readonly omissions?: string | undefined;
  /**
   * Messages are rows that can be read again after an update, as with a cursor on `updated_at`. A sink that chooses how it
   * writes upserts them by the `primaryKey` of the input's description. Default: `false`.
   */
  readonly rereadsRows?: boolean;
  /** With `rereadsRows`: the column by which the source finds them. */
  readonly cursorColumn?: string | undefined;
}

/** The members of `OutputCapabilities` that only plugins read. An omitted flag counts as `false`. */
export interface SdkOutputCapabilities {
  /** A middleware compresses or encrypts the payloads, so the sink cannot see that one was empty. */
  readonly encodesPayloads?: boolean;
  /**
   * The sink keeps the stored values that an update omits, and rejects an update with `ChangeEvent.requiresRow` if it has no such
   * row. Before any other sink, a filter fails at such an update.
   */
  readonly completesUpdates?: boolean;
  /** The sink does not write the key of a Kafka record, for example because it computes its own. `payloadOnly` implies it. */
  readonly ignoresKey?: boolean;
  /** The `system` whose messages the sink writes with their code page, so that such a source need not convert text. */
  readonly restoresCodePageOf?: string;
}

/** The members of `EndpointHints` that only plugins read. */
export interface SdkEndpointHints {
  /**
   * Input: the URL or path of the state store through which standbys coordinate. If it is local, `mqb explain` advises
   * against replicas. Default: they coordinate through the source's own server.
   */
  readonly checkpointStore?: string | null | undefined;
  /** The names for the messaging attributes of OpenTelemetry spans. They are exported, so they must not contain secrets. */
  readonly messaging?:
    | {
        /** The value of `messaging.system`, such as `rabbitmq`. Default: the endpoint type. */
        readonly system?: string | undefined;
        /** The topic, queue or table. On an output, it may be a template. */
        readonly destination?: string | null | undefined;
        /** The consumer group. It is ignored on an output. */
        readonly group?: string | null | undefined;
      }
    | undefined;
  /** Output: one request produces the replies for a whole batch, so callers need not send messages individually. */
  readonly batchedReplies?: boolean | undefined;
  /** Input: the active setting that makes the source retain nothing between runs, which defeats `pin`. */
  readonly ephemeralSetting?: string | undefined;
}
