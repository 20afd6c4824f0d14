import type { Message, OpenContext } from "@mqb/sdk";
import { decodeErrorReply } from "@mqb/sdk/unstable";
import type { Denial, NatsClient } from "../client.ts";
import { type HeaderCodec, messageSize, quote, REPLY_TO } from "../convert.ts";
import { toRawHeaders } from "../raw-headers.ts";
import { serviceErrorHeaders } from "../service-error.ts";
import { untrustedSubjectProblem } from "../subjects.ts";

const MAX_RECENT_SUBJECTS = 1024;

/** Sends the replies of a source. A reply that cannot be sent is logged and counted, and its request is still acked. */
export class Replier {
  private readonly context: OpenContext & { readonly client: NatsClient };
  private readonly codec: HeaderCodec;
  /** Lets a denial be attributed to this source on a shared connection. */
  private readonly recentSubjects = new Set<string>();
  private failures = 0;

  constructor(context: OpenContext & { readonly client: NatsClient }, codec: HeaderCodec) {
    this.context = context;
    this.codec = codec;
  }

  get details(): Record<string, number> {
    return { ...this.codec.details, ...(this.failures > 0 && { failedReplies: this.failures }) };
  }

  async reply(request: Message, reply: Message): Promise<void> {
    const { payload, metadata } = reply;
    const { client } = this.context;
    const subject = request.metadata.get(REPLY_TO);
    if (subject === undefined) return;
    const headers = this.codec.encode(metadata, client.maxPayload - payload.length);
    delete headers[REPLY_TO];
    const error = decodeErrorReply(reply);
    if (error) Object.assign(headers, serviceErrorHeaders(error));
    const isTooLarge = messageSize(payload, headers) > client.maxPayload;
    const problem = isTooLarge ? `it exceeds ${client.maxPayload} bytes` : untrustedSubjectProblem(subject);
    if (problem) return this.report(subject, problem);
    if (this.recentSubjects.size >= MAX_RECENT_SUBJECTS) this.recentSubjects.clear();
    this.recentSubjects.add(subject);
    const options = Object.keys(headers).length > 0 ? { headers: toRawHeaders(headers) } : {};
    client.connection.publish(subject, payload, options);
    await client.flush();
  }

  denied({ subject }: Denial): void {
    if (this.recentSubjects.delete(subject)) this.report(subject, "permission denied");
  }

  private report(subject: string, reason: string): void {
    const { log } = this.context;
    this.failures += 1;
    log.warn(`failed to send a reply to ${quote(subject)}: ${reason}`, { failedReplies: this.failures });
  }
}
