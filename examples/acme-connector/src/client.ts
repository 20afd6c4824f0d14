import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { type ConnectionOptions, connect as connectTls } from "node:tls";

export interface NewJob {
  readonly body: Uint8Array;
  readonly headers?: readonly [name: string, value: string][];
  readonly priority?: number;
}

export interface Job extends NewJob {
  /** A UUID that the server assigns. */
  readonly id: string;
}

/** Each request and each response is one line of JSON. The server responds in order. */
export class Acme {
  private readonly socket: Socket;
  private readonly pending: { resolve(result: unknown): void; reject(error: Error): void }[] = [];
  private failure: Error | undefined;

  private constructor(socket: Socket) {
    this.socket = socket.setNoDelay();

    const lines = createInterface({ input: socket });
    lines.on("error", (error) => (this.failure = error));
    lines.on("line", (line) => {
      try {
        const { result, code } = JSON.parse(line);
        const request = this.pending.shift();
        if (code) request?.reject(Object.assign(new Error(code), { code }));
        else request?.resolve(result);
      } catch {
        socket.destroy(new Error("the response is not JSON"));
      }
    });

    socket.on("error", (error) => (this.failure = error));
    socket.on("close", () => {
      this.failure ??= Object.assign(new Error("the connection is closed"), { code: "CLOSED" });
      for (const request of this.pending.splice(0)) request.reject(this.failure);
    });
  }

  static async connect(url: string, tls?: ConnectionOptions): Promise<Acme> {
    const { hostname, port } = new URL(url);
    const address = { host: hostname, port: Number(port || 7000) };
    const socket = tls ? connectTls({ ...address, ...tls }) : connect(address);
    await once(socket, tls ? "secureConnect" : "connect");
    return new Acme(socket);
  }

  /** Resolves when the server has stored all jobs. If it rejects one, it stores none. */
  put(queue: string, jobs: readonly NewJob[]): Promise<void> {
    const encoded = jobs.map((job) => ({ ...job, body: Buffer.from(job.body).toString("base64") }));
    return this.request({ op: "put", queue, jobs: encoded });
  }

  /** Hides up to `max` jobs from other clients, until they are deleted or this client disconnects. */
  async reserve(queue: string, max: number): Promise<Job[]> {
    const jobs = await this.request<(Omit<Job, "body"> & { body: string })[]>({ op: "reserve", queue, max });
    return jobs.map((job) => ({ ...job, body: Buffer.from(job.body, "base64") }));
  }

  delete(jobs: readonly Job[]): Promise<void> {
    return this.request({ op: "delete", ids: jobs.map((job) => job.id) });
  }

  /** Includes the reserved jobs. */
  count(queue: string): Promise<number> {
    return this.request({ op: "count", queue });
  }

  ping(): Promise<void> {
    return this.request({ op: "ping" });
  }

  /** Resolves when the server has closed its side, and so has requeued the reserved jobs. */
  async end(): Promise<void> {
    if (!this.socket.closed) await once(this.socket.end(), "close");
  }

  destroy(): void {
    this.socket.destroy();
  }

  private request<Result>(request: object): Promise<Result> {
    if (this.failure) return Promise.reject(this.failure);

    this.socket.write(`${JSON.stringify(request)}\n`);
    return new Promise((resolve, reject) => this.pending.push({ resolve, reject }));
  }
}
