import { errors, type Side } from "@mqb/sdk";
import type {
  CopyDefinition,
  CopyRequest,
  CopySource,
  CopyTarget,
  EndpointTraits,
  Example,
  RawConfig,
} from "@mqb/sdk/commands";
import { MAX_SESSION_EXPIRY, V3_LOOP_REMEDY, V3_LOOP_RISK } from "./config.ts";
import { filterPattern, isShared, SAME_TOPIC, wildcardsOf } from "./topic.ts";

const MAX_WINDOW = 0xffff;
const SAVED_TOPIC = "${metadata:mqb.mqtt.topic}";
const TOPIC_COLUMN =
  "the topic is stored only if the target ends with '|edit?set.topic=${metadata:mqb.src.mqtt_topic}'; add &wrap=payload for payloads that are not JSON objects";
const PRESERVE_NOTICE = "retain=preserve needs an MQTT source; write retain=true to retain these messages";

export const examples: readonly Example[] = [
  { description: "Print retained messages and follow", command: 'mqb copy "$MQTT/sensors/#" -' },
  { description: "Save the retained messages", command: 'mqb copy "$MQTT/sensors/#" state.jsonl --drain' },
  { description: "Mirror topics to another broker", command: 'mqb copy "$MQTT/sensors/#" "$MQTT2"' },
];

export function traits(written: RawConfig, side: Side): EndpointTraits {
  if (side === "input") return { needsAddress: written["source_metadata"] === true };
  return { needsAddress: /#$|\$\{metadata:[\w.]*topic\}/.test(String(written["topic"] ?? "#")) };
}

/** A copy subscribes like mosquitto_sub: with a clean session, unless the user names or asks for a persistent one. */
export const copy: CopyDefinition = {
  source(written, request) {
    const asksForSession = written["client_id"] != null || Number(written["session_expiry_interval"]) > 0;
    const isClean = written["clean_session"] ?? (!asksForSession && !request.resume);
    // A broker queues only a limited number of messages behind its window, and discards further retained ones.
    const unlimited = isV3(written) ? { qos: 0 } : { queue_capacity: MAX_WINDOW };
    const session = isClean === true ? { clean_session: true, ...unlimited } : !isV3(written) && unlimited;
    const { peer, sameType, steps } = request;
    // The payloads of several topics cannot be told apart, or restored, without their topics.
    const hasTopics = wildcardsOf(String(written["topic"] ?? "#")) !== "" && !steps.changesFields;
    const savesTopics = hasTopics && peer.content === "lines" && peer.localPath !== undefined;
    const config = {
      topic: "#",
      ...session,
      ...(written["retain"] === false && { skip_retained: true }),
      ...((savesTopics || peer.content === "envelopes") && { source_metadata: true }),
      ...written,
    };
    const topic = String(config.topic);
    if (request.peek || request.resume === false) rejectConsuming(config, topic);
    const isV3Bridge = sameType !== undefined && [written, sameType].some(isV3);
    const notice = [
      isV3Bridge && request.drain !== true && `${V3_LOOP_RISK}; ${V3_LOOP_REMEDY}`,
      hasTopics && !savesTopics && omitsMetadata(request) && TOPIC_COLUMN,
    ].find((text) => text !== false);
    return { config, ...describe(config, topic), ...(notice && { notice }) };
  },

  target(written, { peer, sameType: source }) {
    // Other clients do not understand the JSON envelope.
    const plain = isV3(written) && !(source && isV3(source)) && { format: "raw" };
    if (peer.content === "envelopes") return restore({ ...plain, ...written });
    if (!source) {
      if (written["topic"] == null) throw invalid("the target has no topic", "write mqtt://host/TOPIC");
      return { config: { ...plain, ...written }, ...(written["retain"] === "preserve" && { notice: PRESERVE_NOTICE }) };
    }
    const filter = String(source["topic"]);
    const topic = String(written["topic"] ?? SAME_TOPIC);
    checkMirror(filter, topic, written["url"] === source["url"] && written["username"] === source["username"]);
    // Several topics that share one would replace each other's retained message.
    const isMerged = wildcardsOf(filter) !== "" && wildcardsOf(topic) === "" && !topic.includes("${");
    return { config: { ...plain, ...(!isMerged && { retain: "preserve" }), ...written, topic } };
  },
};

/** Implements `--resume`: the position is a persistent session, which must outlast any pause between two runs. */
export function resume(written: RawConfig, id: string | undefined): RawConfig {
  if (id === undefined) return written;
  if (written["clean_session"] === true || written["qos"] === 0)
    throw invalid("--resume needs a persistent session and QoS 1 or 2", "remove clean_session=true and qos=0");
  return { client_id: id, ...(!isV3(written) && { session_expiry_interval: MAX_SESSION_EXPIRY }), ...written };
}

/** Saved messages return to their topics, with their retain flags. A final `#` stands for the saved topic. */
function restore(written: RawConfig): CopyTarget {
  const topic = String(written["topic"] ?? SAME_TOPIC).replace(/#$/, () => SAVED_TOPIC);
  if (!/\$\{metadata:[\w.]*topic\}/.test(topic))
    return { config: written, ...(written["retain"] === "preserve" && { notice: PRESERVE_NOTICE }) };
  const notice = "each message is published to the topic that was saved with it; mqtt://host/TOPIC names another one";
  return { config: { retain: "preserve", ...written, topic }, ...(written["topic"] == null && { notice }) };
}

function describe(config: RawConfig, topic: string): Omit<CopySource, "config"> {
  const { client_id: id, clean_session: isClean } = config;
  const session = id == null ? "a persistent session" : `the session "${id}"`;
  if (isClean !== true) {
    const effect = `removes the messages from ${session}, in which the broker queues new ones after the copy ends`;
    return {
      starts: "the messages queued in the session",
      ends: "the last message queued at the start",
      effect,
      isQueue: true,
    };
  }
  const range = {
    starts: config["skip_retained"] ? "the next message" : "the retained messages",
    ends: "the last retained message",
  };
  if (isShared(topic))
    return { ...range, effect: "takes messages from the other members of the shared subscription", deletes: true };
  return id == null ? range : { ...range, effect: `discards ${session} and the messages queued in it` };
}

function rejectConsuming(config: RawConfig, topic: string): void {
  if (isShared(topic))
    throw invalid("a shared subscription takes messages from its other members", "omit $share/GROUP/ from the topic");
  if (config["client_id"] == null && config["clean_session"] === true) return;
  throw invalid(
    "the messages of a session cannot be read without consuming them",
    "remove client_id, clean_session and session_expiry_interval to read the retained messages",
  );
}

function checkMirror(filter: string, topic: string, isSameBroker: boolean): void {
  const wildcards = wildcardsOf(topic);
  if (topic !== SAME_TOPIC && wildcards !== "" && wildcards !== wildcardsOf(filter))
    throw wildcardMismatch(filter, topic);
  const sample = topic.replace(/[+#]/g, "x");
  if (isSameBroker && (topic === SAME_TOPIC || (wildcards !== "" && filterPattern(filter).test(sample))))
    throw invalid("the route would read the messages that it writes", `use a target topic outside "${filter}"`);
}

/** The error for an output topic whose wildcards do not correspond to those of the input. */
export function wildcardMismatch(filter: string, topic: string): Error {
  return invalid(
    `the topic "${topic}" must have the same wildcards as the source's "${filter}"`,
    "to add a prefix to the whole topic, write PREFIX/${metadata:mqb.src.mqtt_topic}",
  );
}

/** Whether the target stores messages without their metadata. */
function omitsMetadata({ peer, steps }: CopyRequest): boolean {
  if (steps.storesMetadata || peer.content === "envelopes") return false;
  return peer.storage !== undefined || peer.content === "records";
}

function isV3(config: RawConfig): boolean {
  return config["protocol"] === "v3";
}

function invalid(reason: string, hint: string): Error {
  return errors.INVALID_CONFIG({ target: "mqtt", reason }, { hint });
}
