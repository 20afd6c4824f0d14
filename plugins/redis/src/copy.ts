import { errors } from "@mqb/sdk";
import {
  type CopyDefinition,
  type CopyRequest,
  type CopySource,
  type Example,
  type RawConfig,
  withAbsoluteTimes,
} from "@mqb/sdk/commands";

const ENDS = "the last entry that existed at the start";

export const copy: CopyDefinition = {
  source(raw, request) {
    if (raw["channel"] != null) return channelSource(raw, request);
    if (raw["list"] != null) return listSource(raw);
    const written = withAbsoluteTimes(raw);
    const { peek, last } = request;
    const stream = requireStream(written);
    const usesGroup = wantsGroup(written, request);
    if (peek && written["delete_acked"] === true)
      throw invalid("--peek and --last cannot be combined with delete_acked", "remove one of them");
    if (last !== undefined && (usesGroup || written["start_from"] != null))
      throw invalid("--last reads the newest entries of the whole stream", "remove the group and start_from");
    const config: RawConfig = {
      format: "auto",
      ...(!usesGroup && { subscriber_mode: true }),
      ...(written["start_from"] == null && last === undefined && { read_from_start: true }),
      ...(request.sameType?.["keep_entry_ids"] === true && { source_metadata: true }),
      ...written,
      ...(peek && usesGroup && { peek: true }),
      ...(last !== undefined && { start_from: -last }),
    };
    const first = config["read_from_start"] === true ? "the first entry" : "the configured position";
    const endsByDefault = written["until"] != null;
    if (!usesGroup) return { config, starts: first, ends: ENDS, honorsLast: true, endsByDefault };
    const group = written["group"] == null ? "a consumer group" : `the consumer group "${written["group"]}"`;
    const deletes = written["delete_acked"] === true ? ", and deletes those that no other group needs" : "";
    return {
      config,
      starts: `the group's position; for a new group, ${first}`,
      ends: ENDS,
      effect: `acknowledges the entries of stream "${stream}" in ${group}${deletes}`,
      deletes: deletes !== "",
      ...(config["peek"] === true && { notice: `reads only the entries that ${group} has not received yet` }),
    };
  },
  target(written, { sameType }) {
    if ((written["list"] ?? written["channel"] ?? written["key"] ?? written["hash"]) != null)
      return { config: written };

    requireStream(written);
    if (written["keep_entry_ids"] === true && !sameType)
      throw invalid("keep_entry_ids needs a Redis stream as the source", "remove it");
    return { config: { format: "auto", ...written } };
  },
  lookup: (written) => ({
    config: (written["key"] ?? written["hash"]) == null ? written : { lookup: true, ...written },
  }),
};

export const examples: readonly Example[] = [
  { description: "Print a stream without changing it", command: 'mqb copy "$REDIS?stream=orders" - --drain' },
  { description: "Print the five newest entries", command: 'mqb copy "$REDIS?stream=orders" - --last 5' },
  { description: "Add one entry per row", command: 'mqb copy orders.jsonl "$REDIS?stream=orders"' },
  {
    description: "Consume a stream as a queue",
    command: 'mqb copy "$REDIS?stream=orders&group=export&delete_acked=true" taken.jsonl --drain',
  },
];

function channelSource(config: RawConfig, { peek, drain }: CopyRequest): CopySource {
  if (drain ?? peek)
    throw invalid("a channel retains no messages", "omit the flag to watch it; --limit N ends after N messages");
  return {
    config,
    starts: "the next message that is published",
    ends: "nothing, because a channel retains no messages",
  };
}

function listSource(config: RawConfig): CopySource {
  const range = { config, starts: "the head of the list", ends: "the last element that existed at the start" };
  const list = `list "${config["list"]}"`;
  if (config["delete_acked"] === true) return { ...range, effect: `removes the elements from ${list}`, deletes: true };
  const cannotFollow = "add delete_acked=true to take the elements as they arrive";
  const notice = `${list} keeps its elements; delete_acked=true removes them`;
  return { ...range, endsByDefault: true, honorsLast: "scan", cannotFollow, notice };
}

function wantsGroup(written: RawConfig, { resume }: CopyRequest): boolean {
  if (typeof written["subscriber_mode"] === "boolean") return !written["subscriber_mode"];
  const isNamed = written["group"] != null || written["consumer_name"] != null;
  return isNamed || resume === true || written["delete_acked"] === true;
}

/** The default of a route, its name, means nothing in a copy. */
function requireStream({ stream }: RawConfig): unknown {
  if (stream != null) return stream;
  throw invalid(
    "it names no stream",
    "add ?stream=NAME, ?list=NAME or ?channel=NAME; a target also takes ?key=TEMPLATE or ?hash=TEMPLATE",
  );
}

function invalid(reason: string, hint: string): Error {
  return errors.INVALID_CONFIG({ target: "Redis", reason }, { hint });
}
