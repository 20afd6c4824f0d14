import { durableName } from "../src/subjects.ts";
import { RawClient } from "./raw-client.ts";
import { freshName, NATS_URL } from "./servers.ts";

const url = NATS_URL;

/** A stream with test messages, and a client to inspect it. */
export class TestStream implements AsyncDisposable {
  readonly stream = freshName();
  readonly subject = `${this.stream}.a`;
  readonly client: RawClient;
  readonly config = { url, stream: this.stream, subject: this.subject };

  private constructor(client: RawClient) {
    this.client = client;
  }

  static async with(count: number): Promise<TestStream> {
    const fixture = new TestStream(await RawClient.to(url));
    const { stream } = fixture;
    await fixture.client.api(`STREAM.CREATE.${stream}`, { name: stream, subjects: [`${stream}.>`] });
    await fixture.publish(Array.from({ length: count }, (_, n) => `${n}`));
    return fixture;
  }

  async publish(texts: readonly string[], headers?: [string, string][]): Promise<void> {
    const publish = (payload: string) =>
      this.client.request({ subject: this.subject, payload, ...(headers && { headers }) });
    // A flush does not wait for the stream to store the messages.
    await Promise.all(texts.map(publish));
  }

  async consumer(name = durableName(this.stream, this.subject)): Promise<{
    config: Record<string, unknown>;
    num_ack_pending: number;
    num_pending: number;
    num_waiting: number;
    num_redelivered: number;
    ack_floor: { stream_seq: number };
  }> {
    return (await this.client.api(`CONSUMER.INFO.${this.stream}.${name}`)) as never;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.client.api(`STREAM.DELETE.${this.stream}`);
    await this.client[Symbol.asyncDispose]();
  }
}
