import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { lstatSync, readdirSync, rmSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { MqbError } from "@mqb/core/plugin";
import { type ErrorReport, hostErrors } from "../errors.ts";
import type { InputOf, Operation, OutputOf } from "../operation.ts";
import { checkPrivate, claimPrivateFolder } from "./directory.ts";

/** The operations that a process serves. None of them changes anything. */
const SERVED_OPERATIONS = ["routes_list", "route_tap"];
const MAX_REQUEST_LENGTH = 64 * 1024;
/** Node silently truncates a longer socket path. */
const MAX_PATH_BYTES = 103;
/** A new socket rejects connections between `bind` and `listen`. */
const STALE_MS = 60_000;

type Response = { readonly result: unknown } | { readonly error: ErrorReport };

/** Another process of this user that runs routes. */
export interface LocalProcess {
  readonly pid: number;
  /** @throws `MQB_HOST_PROCESS_GONE` if the process has exited, or the operation's error. */
  execute<O extends Operation>(operation: O, input: InputOf<O>, signal: AbortSignal): Promise<OutputOf<O>>;
}

/** The part of a `Host` that the socket needs. */
interface ServedHost {
  readonly operations: readonly Operation[];
  execute(operation: Operation, input: Record<string, unknown>, options: { signal: AbortSignal }): Promise<unknown>;
  reportError(error: unknown): ErrorReport;
}

function socketFolder({ XDG_RUNTIME_DIR, TMPDIR }: NodeJS.ProcessEnv): string {
  if (!process.getuid) throw new Error("Unix sockets are not available on this system");
  return join(XDG_RUNTIME_DIR || TMPDIR || "/tmp", `mqb-${process.getuid()}`);
}

/**
 * Serves route status and message samples on a Unix socket that only this user can reach. Each connection carries one
 * line of JSON in each direction.
 * @returns A function that closes the socket.
 * @throws If there is no private directory for it.
 */
export async function serveLocalSocket(host: ServedHost, environment: NodeJS.ProcessEnv): Promise<() => void> {
  const folder = socketFolder(environment);
  // Processes in different containers can have the same pid.
  const path = join(folder, `${process.pid}-${randomBytes(4).toString("hex")}.sock`);
  if (Buffer.byteLength(path) > MAX_PATH_BYTES) throw new Error(`the socket path ${path} is too long`);
  claimPrivateFolder(folder);
  const clients = new Set<Socket>();
  const server = createServer((socket) => {
    const closed = new AbortController();
    clients.add(socket);
    socket.on("error", () => {});
    socket.on("close", () => {
      clients.delete(socket);
      closed.abort();
    });
    let request = "";
    socket.setEncoding("utf8").on("data", (chunk: string) => {
      if (request.endsWith("\n")) return;
      request += chunk;
      if (request.length > MAX_REQUEST_LENGTH) socket.destroy();
      else if (request.endsWith("\n"))
        void respond(host, request, closed.signal).then((response) => socket.end(`${JSON.stringify(response)}\n`));
    });
  });
  await once(server.listen(path), "listening");
  // A failure to accept a viewer must not end the routes.
  server.on("error", () => {});
  return () => {
    server.close();
    for (const socket of clients) socket.destroy();
  };
}

async function respond(host: ServedHost, request: string, signal: AbortSignal): Promise<Response> {
  try {
    const { name, input } = JSON.parse(request) as { name: string; input: Record<string, unknown> };
    const operation = SERVED_OPERATIONS.includes(name) ? host.operations.find((one) => one.name === name) : undefined;
    if (!operation)
      throw hostErrors.INVALID_INPUT({ message: `the local socket serves only ${SERVED_OPERATIONS.join(" and ")}` });
    return { result: await host.execute(operation, input, { signal }) };
  } catch (error) {
    return { error: host.reportError(error) };
  }
}

/**
 * Lists the processes that called {@link serveLocalSocket}. Some of them may have been killed since.
 * @throws A `config` error if the directory is not private.
 */
export function localProcesses(environment: NodeJS.ProcessEnv): LocalProcess[] {
  try {
    const folder = socketFolder(environment);
    if (!lstatSync(folder, { throwIfNoEntry: false })) return [];
    checkPrivate(folder, 0o077);
    const names = readdirSync(folder).filter((name) => /^\d+-[0-9a-f]+\.sock$/.test(name));
    return names.map((name) => toProcess(join(folder, name), Number.parseInt(name, 10))).sort((a, b) => a.pid - b.pid);
  } catch (error) {
    throw hostErrors.SOCKET_FOLDER({ reason: (error as Error).message });
  }
}

function toProcess(path: string, pid: number): LocalProcess {
  return {
    pid,
    async execute<O extends Operation>({ name }: O, input: InputOf<O>, signal: AbortSignal) {
      const socket = connect({ path, signal });
      socket.write(`${JSON.stringify({ name, input })}\n`);
      const line = await text(socket).catch((error: NodeJS.ErrnoException) => {
        signal.throwIfAborted();
        if (error.code === "ECONNREFUSED") removeIfStale(path);
        return "";
      });
      if (!line.endsWith("\n")) throw hostErrors.PROCESS_GONE({ pid });
      const response = JSON.parse(line) as Response;
      if ("result" in response) return response.result as OutputOf<O>;
      const { code, message, hint } = response.error;
      throw code === null ? new Error(message) : new MqbError(code, "config", message, hint ? { hint } : {});
    },
  };
}

function removeIfStale(path: string): void {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats && Date.now() - stats.mtimeMs > STALE_MS) rmSync(path, { force: true });
}
