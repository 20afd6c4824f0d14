import { errors, storeScheme } from "@mqb/sdk";
import {
  type CopyDefinition,
  type CopyRequest,
  type CopySource,
  type EndpointTraits,
  type RawConfig,
  restartDefault,
  tableTraits,
} from "@mqb/sdk/commands";
import { cursorTable, keyAsIdField } from "@mqb/sdk/unstable";
import { type Config, modeOf, writesRowsById } from "./config.ts";

const WRAPPING_FORMAT = /^(?:normal|json|text|envelope.*)$/;
const DOCUMENT_FORMATS: readonly unknown[] = ["raw", "payload"];
/** A row of a table keeps its key and its column types. */
const ROW_DEFAULTS = { default_id: "object_id", typed_values: true };

export function traits(written: RawConfig): EndpointTraits {
  const { url, database, collection, format } = written;
  const readsCollection = ["snapshot", "capture_all"].includes(modeOf(written)) && !written["mirror"];
  return {
    ...tableTraits(readsCollection ? collection : undefined, url, database),
    content: WRAPPING_FORMAT.test(String(format)) ? "bytes" : "records",
    hasColumns: false,
    replies: written["request_reply"] === true,
  };
}

/** A copy reads like mongoexport and writes like mongoimport. */
export const copy: CopyDefinition = {
  source(written, request) {
    requireCollection(written);
    const chosen = { ...written, ...consumeFor(written, request) };
    const restart = modeOf(chosen) === "capture_all" && restartDefault(written, request);
    const config = { json_mode: jsonModeFor(request), ...restart, ...chosen };
    if (request.last !== undefined) Object.assign(config, { last: request.last });

    const source = { config, honorsLast: true, ...describe(config, written) };
    return config.json_mode === "annotated" ? { ...source, lastStep: restoreTypes } : source;
  },
  target(given, { uri, peer }) {
    // In the source's own database, its name would be the source itself.
    const isSame = peer.location === traits(given).location;
    const name = given["collection"] == null && !isSame ? peer.name : undefined;
    const written = withKey(name === undefined ? given : { ...given, collection: name });
    requireCollection(written);
    if (written["find"] != null || written["aggregate_query"] != null || written["request_reply"] === true)
      return { config: written };
    // A collection in the path implies a format that the user has not chosen.
    const format = uri.params.some(([name]) => name === "format") ? written["format"] : "raw";
    if (format === "auto") return { config: { ...ROW_DEFAULTS, ...written } };
    if (!DOCUMENT_FORMATS.includes(format)) return { config: written };
    const decidesConflicts =
      written["upsert"] != null || written["merge"] === true || written["report_outcome"] === true;
    const defaults = {
      ...ROW_DEFAULTS,
      on_non_object: "fail",
      infer_types: true,
      ...(!decidesConflicts && { on_conflict: "fail" }),
    };
    return { config: { ...defaults, ...written, format } };
  },
  // `auto` is `raw` for change events.
  canApplyChanges: (config) => writesRowsById(config, [...DOCUMENT_FORMATS, "auto"].includes(config["format"])),
};

/** `key` replaces the document with the same id, unless another option says what becomes of it. */
function withKey(written: RawConfig): RawConfig {
  const config = keyAsIdField(written, "MongoDB");
  const replaces = written["key"] != null && written["on_conflict"] == null && written["report_outcome"] !== true;
  return replaces ? { upsert: true, ...config } : config;
}

/** A route falls back on its own name, which is the same for all copies. */
function requireCollection(written: RawConfig): void {
  if (written["collection"] != null) return;
  throw errors.INVALID_CONFIG(
    { target: "MongoDB", reason: "the URI names no collection" },
    { hint: "write mongodb://HOST/DATABASE?collection=NAME; a copy reads one collection" },
  );
}

/** Steps always see plain values. Without any, the source writes the target's form at once, which is faster. */
function jsonModeFor({ peer, sameType, steps }: CopyRequest): Config["json_mode"] {
  if (peer.hasColumns) return "plain";
  if (steps.readsFields || steps.hasBranches) return "annotated";
  return sameType ? "canonical" : "relaxed";
}

function restoreTypes({ peer, sameType }: Pick<CopyRequest, "peer" | "sameType">) {
  const foreignMode = peer.hasColumns ? "plain" : "relaxed";
  return { name: "extended_json", config: { mode: sameType ? "exact" : foreignMode } };
}

/** Only a change stream can follow a collection or resume, and it needs a replica set. */
function consumeFor(written: RawConfig, { drain, peek, resume }: CopyRequest): RawConfig {
  const isChosen = written["consume"] != null || written["change_stream"] != null;
  if (isChosen) return peek && modeOf(written) === "delete" ? { consume: "snapshot" } : {};
  const needsChanges = ["cursor_id", "old_values", "mirror"].some((name) => written[name]);
  return drain === false || resume || needsChanges ? {} : { consume: "snapshot" };
}

function describe(config: RawConfig, written: RawConfig): Omit<CopySource, "config"> {
  const { collection, checkpoint_store: store } = config;
  const mode = modeOf(config);
  if (mode === "snapshot")
    return {
      starts: "the first document",
      ends: "the greatest _id that existed at the start",
      endsByDefault: true,
      isStored: true,
      cannotFollow: "remove consume from the source, so that it reads the changes of the collection too",
    };
  if (mode === "delete")
    return {
      starts: "the oldest document",
      ends: "the last document that existed at the start",
      endsByDefault: true,
      effect: `deletes the documents that it copies from the collection ${collection}`,
      deletes: true,
      movesRecords: true,
    };
  const isWholeCollection = written["consume"] == null && written["change_stream"] == null;
  const isExternal = typeof store === "string" && storeScheme(store) !== undefined;
  return {
    starts: `the stored position, or else ${mode === "capture_all" ? "the first document" : "the next change"}`,
    ends: "the last change before the start",
    endsByDefault: isWholeCollection,
    isStored: isWholeCollection,
    effect: isExternal
      ? false
      : `stores its position in the collection ${store ?? cursorTable(String(collection))} of the source database; checkpoint_store=file:position.json keeps it in a file instead`,
  };
}
