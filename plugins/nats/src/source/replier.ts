import { decodeErrorReply, encodeErrorReply, type Message, type OpenContext } from "@mqb/sdk";
import type { NatsClient } from "../client.ts";
import { type HeaderCodec, messageSize, quote, REPLY_TO } from "../convert.ts";
import type { Denial } from "../errors.ts";
import { toRawHeaders } from "../raw-headers.ts";
import { serviceErrorHeaders } from "../service-error.ts";
import { untrustedSubjectProblem } from "../subjects.ts";

const MAX_RECENT_SUBJECTS = 1024;
const MAX_UNFLUSHED_BYTES = 256 * 1024;
const TOO_LARGE = encodeErrorReply({ code: "MQB_REPLY_INTERNAL", message: "the reply is too large", retryable: true });

/** Sends the replies of a source. A reply that cannot be sent is logged and counted, and its request is still acked. */
export class Replier {
  private readonly context: OpenContext & { readonly client: NatsClient };
  private readonly codec: HeaderCodec;
  /** Lets a denial be attributed to this source on a shared connection. */
  private readonly recentSubjects = new Set<string>();
  private failures = 0;
  private unflushedBytes = 0;

  constructor(context: OpenContext & { readonly client: NatsClient }, codec: HeaderCodec) {
    this.context = context;
    this.codec = codec;
  }

  get details(): Record<string, number> {
    return { ...this.codec.details, ...(this.failures > 0 && { failedReplies: this.failures }) };
  }

  /** Resolves when the server has the reply, so that the request can be acked. */
  async reply(request: Message, reply: Message): Promise<void> {
    this.publish(request, reply);
    if (request.metadata.has(REPLY_TO)) await this.flush();
  }

  /** For a request that needs no ack. It waits for the server only as often as is needed to bound the socket's buffer. */
  replyUnconfirmed(request: Message, reply: Message): Promise<void> | undefined {
    this.publish(request, reply);
    return this.unflushedBytes >= MAX_UNFLUSHED_BYTES ? this.flush() : undefined;
  }

  /** Returns whether the denial concerns a reply of this source. */
  denied({ subject }: Denial): boolean {
    const isOwn = this.recentSubjects.delete(subject);
    if (isOwn) this.report(subject, "permission denied");
    return isOwn;
  }

  private async flush(): Promise<void> {
    await this.context.client.flush();
    this.unflushedBytes = 0;
  }

  private publish(request: Message, reply: Message): void {
    const { payload, metadata } = reply;
    const { client } = this.context;
    const subject = request.metadata.get(REPLY_TO);
    if (subject === undefined) return;

    const headers = this.codec.encode(metadata, client.maxPayload - payload.length);
    delete headers[REPLY_TO];
    const error = decodeErrorReply(reply);
    if (error) Object.assign(headers, serviceErrorHeaders(error));

    const size = messageSize(payload, headers);
    const subjectProblem = untrustedSubjectProblem(subject);
    if (subjectProblem || size > client.maxPayload) {
      this.report(subject, subjectProblem ?? `it exceeds ${client.maxPayload} bytes`);
      if (!subjectProblem && reply !== TOO_LARGE) this.publish(request, TOO_LARGE);
      return;
    }

    if (this.recentSubjects.size >= MAX_RECENT_SUBJECTS) this.recentSubjects.clear();
    this.recentSubjects.add(subject);
    const options = Object.keys(headers).length > 0 ? { headers: toRawHeaders(headers) } : {};
    client.connection.publish(subject, payload, options);
    this.unflushedBytes += size + subject.length;
  }

  private report(subject: string, reason: string): void {
    const { log } = this.context;
    this.failures += 1;
    log.warn(`failed to send a reply to ${quote(subject)}: ${reason}`, { failedReplies: this.failures });
  }
}
