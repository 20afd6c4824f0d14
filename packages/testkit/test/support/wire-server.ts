import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { Message } from "@mqb/core/plugin";
import { freePort } from "../../src/free-port.ts";
import type { Address } from "../../src/index.ts";
import { type Entry, Topic } from "./topic.ts";

export interface WireMessage {
  readonly id: string;
  readonly payload: string;
  readonly metadata: readonly (readonly [string, string])[];
}

export type Request = { readonly n: number; readonly topic: string } & (
  | { readonly op: "put"; readonly messages: readonly WireMessage[] }
  | { readonly op: "take"; readonly max: number }
  | { readonly op: "settle"; readonly acked: readonly number[]; readonly nacked: readonly number[] }
);

export interface Response {
  readonly n: number;
  /** The result of `take`: messages with their delivery tags. */
  readonly taken?: readonly (readonly [tag: number, message: WireMessage])[];
}

/** A small broker behind a socket, one JSON document per line. Topics outlive connections and restarts. */
export class WireServer {
  private readonly topics = new Map<string, Topic>();
  private readonly sockets = new Set<Socket>();
  private listener: Server | undefined;
  private port = 0;
  private tags = 0;

  get address(): Address {
    return { host: "127.0.0.1", port: this.port };
  }

  async start(): Promise<void> {
    this.port ||= await freePort();
    this.listener = createServer((socket) => this.serve(socket));
    this.listener.listen(this.port, "127.0.0.1");
    await once(this.listener, "listening");
  }

  async stop(): Promise<void> {
    const { listener } = this;
    if (!listener) return;
    const closed = once(listener, "close");
    listener.close();
    for (const socket of this.sockets) socket.destroy();
    await closed;
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  private topic(name: string): Topic {
    let topic = this.topics.get(name);
    if (!topic) this.topics.set(name, (topic = new Topic()));
    return topic;
  }

  private serve(socket: Socket): void {
    this.sockets.add(socket);
    const taken = new Map<number, { readonly topic: Topic; readonly entry: Entry }>();
    const closed = new AbortController();
    socket.on("error", () => {});
    socket.on("close", () => {
      this.sockets.delete(socket);
      closed.abort();
      for (const { topic, entry } of [...taken.values()].reverse()) topic.requeue([entry]);
    });
    const lines = createInterface({ input: socket });
    lines.on("error", () => {});
    lines.on("line", (line) => {
      void this.handle(JSON.parse(line) as Request, taken, closed.signal).then((response) => {
        if (!closed.signal.aborted) socket.write(`${JSON.stringify(response)}\n`);
      });
    });
  }

  private async handle(
    request: Request,
    taken: Map<number, { readonly topic: Topic; readonly entry: Entry }>,
    closed: AbortSignal,
  ): Promise<Response> {
    const { n } = request;
    const topic = this.topic(request.topic);
    if (request.op === "put") {
      for (const message of request.messages) topic.put({ message: fromWire(message) });
      return { n };
    }
    if (request.op === "take") {
      while (topic.waiting.length === 0 && !closed.aborted) await topic.changed(closed);
      const entries = closed.aborted ? [] : topic.take(request.max);
      const tagged = entries.map((entry) => {
        taken.set(++this.tags, { topic, entry });
        return [this.tags, toWire(entry.message)] as const;
      });
      return { n, taken: tagged };
    }
    const nacked = request.nacked.flatMap((tag) => taken.get(tag)?.entry ?? []);
    for (const tag of [...request.acked, ...request.nacked]) taken.delete(tag);
    if (nacked.length > 0) topic.requeue(nacked);
    return { n };
  }
}

export function toWire({ id, payload, metadata }: Message): WireMessage {
  return { id, payload: Buffer.from(payload).toString("base64"), metadata: [...metadata] };
}

export function fromWire({ id, payload, metadata }: WireMessage): Message {
  return new Message(Buffer.from(payload, "base64"), new Map(metadata), id);
}
