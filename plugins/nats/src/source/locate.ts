import { type ConnectorContext, errors } from "@mqb/sdk";
import type { NatsClient } from "../client.ts";
import { type NatsConfig, required } from "../config.ts";
import { natsErrors } from "../errors.ts";
import { DENIED, Streams, unlessDenied } from "../streams.ts";
import { ALL_SUBJECTS, nameProblem } from "../subjects.ts";

/** What a JetStream input reads. */
export interface Location {
  readonly stream: string;
  readonly subject: string;
}

/**
 * Finds the stream of an input that names none: the one that captures the subject, or else the whole stream of that name.
 * @throws `NO_STREAM` if there is neither, and another `config` error if several streams capture the subject.
 */
export async function locateStream(context: ConnectorContext<NatsConfig, NatsClient>): Promise<Location> {
  const { client, config, log, target } = context;
  const subject = required(config, "subject");
  if (config.domain == null && !client.connection.info?.jetstream && !(await hasRemoteJetStream(client)))
    throw natsErrors.NO_STREAM({ subject });
  const streams = await Streams.of(context);
  const names = await unlessDenied(streams.namesBySubject());
  if (names === DENIED) {
    const reason = `finding its stream needs permission for ${client.apiPrefix}.STREAM.NAMES`;
    throw errors.PERMISSION_DENIED({ target, reason }, { hint: "set stream, or no_jetstream: true for core NATS" });
  }

  const [stream, ...others] = names;
  if (others.length > 0) {
    const reason = `several streams capture it: ${[stream, ...others].slice(0, 10).join(", ")}`;
    const hint = "set stream to one of them, or no_jetstream: true to receive only new messages";
    throw errors.INVALID_CONFIG({ target, reason }, { hint });
  }
  if (stream === undefined) {
    const namesake = nameProblem(subject) ? undefined : await unlessDenied(streams.find(subject));
    if (!namesake || namesake === DENIED) throw natsErrors.NO_STREAM({ subject });
    return { stream: subject, subject: ALL_SUBJECTS };
  }
  const info = await unlessDenied(streams.find(stream));
  if (info && info !== DENIED && !streams.captures(info))
    log.warn(`reading the stream ${stream}, which captures only ${info.config.subjects.join(", ")}`);
  return { stream, subject };
}

/** A server without JetStream may belong to a cluster or hub that has it. */
function hasRemoteJetStream({ connection }: NatsClient): Promise<boolean> {
  return connection.jetstreamManager().then(
    () => true,
    () => false,
  );
}
