import type { ClientContext } from "@mqb/sdk";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import type { NatsClient } from "./client.ts";
import { type NatsConfig, required } from "./config.ts";
import { DENIED, Streams, unlessDenied } from "./streams.ts";
import { durableName } from "./subjects.ts";

type Context = ProbeContext & ClientContext<NatsConfig, NatsClient>;

/** Inspects the server, the stream and the consumer. */
export async function probe(context: Context): Promise<ProbeResult[]> {
  const { client, config, side } = context;
  const identity = `nats ${config.stream ?? ""} ${config.subject ?? ""}`;
  const server = { ...passed("version", `nats-server ${client.connection.info?.version}`), identity };
  if (config.no_jetstream || (side === "output" && config.request_reply)) return [server];

  const streams = await Streams.of(context);
  const inspected = await unlessDenied(probeStream(streams, context));
  const results =
    inspected === DENIED ? [passed("exists", "not checked: the user may not inspect the stream")] : inspected;
  if (side === "input" && config.stream != null && (await unlessDenied(streams.find(config.stream))))
    results.push(await probeConsumer(streams, config));
  return [server, ...results];
}

async function probeStream(streams: Streams, { config, side }: Context): Promise<ProbeResult[]> {
  const { stream: name } = config;
  const subject = required(config, "subject");
  const stream = name == null ? undefined : await streams.find(name);
  if (stream) {
    const subjects = stream.config.subjects?.join(", ") ?? "other streams";
    const detail = `the stream ${name} has ${stream.state.messages} messages from ${subjects}`;
    if (side === "input" || streams.captures(stream)) return [passed("exists", detail)];
  }
  const other = side === "output" || name == null ? await streams.findBySubject() : undefined;
  if (other !== undefined) return [passed("exists", `the stream ${other} captures ${subject}`)];
  if (name != null && !stream)
    return [
      passed(
        "exists",
        `the route will create the stream ${name} for ${streams.subjectForNew(name)}${streams.domainNote}`,
      ),
    ];
  const hint = stream ? `use a subject of the stream ${name}` : "set stream to create one, or no_jetstream: true";
  return [{ check: "exists", ok: false, detail: `no stream captures ${subject}`, hint }];
}

async function probeConsumer(streams: Streams, config: NatsConfig): Promise<ProbeResult> {
  if (config.peek) return passed("consumer", "the route will leave no consumer behind");
  if (config.subscriber_mode) return passed("consumer", "the route will create an ephemeral consumer");
  const stream = required(config, "stream");
  const name = config.durable ?? durableName(stream, required(config, "subject"));
  const info = await streams.findConsumer(stream, name);
  if (!info) return passed("consumer", `the route will create the consumer ${name}`);
  return passed(
    "consumer",
    `${name} has ${info.num_pending} pending and ${info.num_ack_pending} unacknowledged messages`,
  );
}

function passed(check: string, detail: string): ProbeResult {
  return { check, ok: true, detail };
}
