import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { createServer as createTlsServer, type TlsOptions } from "node:tls";

const MAX_BODY_BYTES = 2 << 20;

interface WireJob {
  readonly body: string;
  readonly priority?: number;
}

type Request =
  | { op: "put"; queue: string; jobs: WireJob[] }
  | { op: "reserve"; queue: string; max: number }
  | { op: "delete"; ids: string[] }
  | { op: "count"; queue: string }
  | { op: "ping" };

/** Starts an in-memory Acme server on a free port. It stores priorities, but always delivers the oldest job first. */
export async function startServer(tls?: TlsOptions) {
  const stored = new Map<string, { queue: string; job: WireJob & { id: string }; reservedBy?: Socket }>();
  const paused = new Set<string>();
  const entriesOf = (queue: string) => [...stored.values()].filter((entry) => entry.queue === queue);

  function handle(request: Request, socket: Socket): { result?: unknown; code?: string } {
    switch (request.op) {
      case "put": {
        if (paused.has(request.queue)) return { code: "PAUSED" };
        const isTooBig = request.jobs.some(({ body }) => Buffer.byteLength(body, "base64") > MAX_BODY_BYTES);
        if (isTooBig) return { code: "JOB_TOO_BIG" };

        for (const job of request.jobs) {
          const id = randomUUID();
          stored.set(id, { queue: request.queue, job: { ...job, id } });
        }
        return {};
      }
      case "reserve": {
        const ready = entriesOf(request.queue).filter(({ reservedBy }) => !reservedBy?.readable);
        const reserved = ready.slice(0, request.max);
        for (const entry of reserved) entry.reservedBy = socket;
        return { result: reserved.map(({ job }) => job) };
      }
      case "delete":
        for (const id of request.ids) stored.delete(id);
        return {};
      case "count":
        return { result: entriesOf(request.queue).length };
      case "ping":
        return {};
    }
  }

  function serve(socket: Socket): void {
    socket.setNoDelay().on("error", () => {});
    const lines = createInterface({ input: socket }).on("error", () => {});
    lines.on("line", (line) => {
      try {
        socket.write(`${JSON.stringify(handle(JSON.parse(line), socket))}\n`);
      } catch {
        socket.destroy();
      }
    });
  }

  const server = (tls ? createTlsServer(tls, serve) : createServer(serve)).listen(0, "127.0.0.1").unref();
  await once(server, "listening");

  return {
    address: { host: "127.0.0.1", port: (server.address() as AddressInfo).port },
    pause: (queue: string) => void paused.add(queue),
    resume: (queue: string) => void paused.delete(queue),
  };
}
