import { constants } from "node:fs";
import { access, lstat, mkdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errors } from "@mqb/sdk";
import { type IpcAddress, maxSocketPathBytes } from "../address.ts";

/** The environment in which socket names are resolved; tests override it. */
export interface SocketEnvironment {
  /** Default: `/run`. */
  readonly run: string;
  /** `XDG_RUNTIME_DIR`. */
  readonly runtimeDir: string | undefined;
  /** Default: `/tmp`. */
  readonly tmp: string;
  /** The process's user id; undefined on systems without one. */
  readonly user: number | undefined;
}

export function socketEnvironment(): SocketEnvironment {
  return { run: "/run", runtimeDir: process.env["XDG_RUNTIME_DIR"], tmp: "/tmp", user: process.getuid?.() };
}

/** Returns the socket path for a consumer, creating a private directory if necessary. */
export async function resolveListenPath(
  address: IpcAddress,
  environment: SocketEnvironment = socketEnvironment(),
): Promise<string> {
  if (address.kind === "pipe") return address.path;
  if (address.kind === "path") {
    const directory = dirname(address.path);
    try {
      await createDirectory(directory);
    } catch (cause) {
      throw unusableDirectory(address.url, directory, cause);
    }
    return address.path;
  }
  const tried: string[] = [];
  for (const candidate of candidates(address.name, environment)) {
    const reason = await checkDirectory(candidate.directory, candidate.mustOwn, environment, true);
    if (reason === undefined) return checkPathLength(address.url, candidate.path);
    tried.push(`${candidate.directory} ${reason}`);
  }
  throw errors.INVALID_CONFIG(
    { target: address.url, reason: `no usable directory for its socket: ${tried.join(", ")}` },
    { hint: "use an absolute path instead of a name: ipc:///path/to.sock" },
  );
}

/** Returns the socket path for a publisher: the first candidate that has a socket, otherwise the expected path. */
export async function resolveConnectPath(
  address: IpcAddress,
  environment: SocketEnvironment = socketEnvironment(),
): Promise<string> {
  if (address.kind !== "name") return address.path;
  const locations = candidates(address.name, environment);
  for (const { path, directory, mustOwn } of locations) {
    if (!(await isSocket(path))) continue;
    const reason = await checkDirectory(directory, mustOwn, environment, false);
    if (reason === undefined) return checkPathLength(address.url, path);
    throw errors.INVALID_CONFIG(
      { target: address.url, reason: `its socket ${path} is not trusted, because ${directory} ${reason}` },
      { hint: "use the absolute path (ipc:///path/to.sock) to connect to it anyway" },
    );
  }
  throw noConsumer(address.url, `there is no socket at ${locations.map(({ path }) => path).join(", ")}`);
}

export const START_CONSUMER_HINT = "start the route that reads it first: the source listens, the target connects";

export function noConsumer(target: string, reason: string, cause?: unknown): Error {
  return errors.CONNECT_FAILED({ target, reason }, { cause, hint: START_CONSUMER_HINT });
}

export function unusableDirectory(target: string, directory: string, cause: unknown): Error {
  const reason = `cannot create a socket, because the directory ${directory} is not usable`;
  return errors.INVALID_CONFIG({ target, reason }, { cause });
}

interface Candidate {
  readonly path: string;
  /** The directory of named sockets. */
  readonly directory: string;
  /** Whether this user must own the directory, because its parent is world-writable. */
  readonly mustOwn: boolean;
}

function candidates(name: string, { run, runtimeDir, tmp }: SocketEnvironment): Candidate[] {
  const candidateIn = (base: string, mustOwn: boolean): Candidate => {
    const directory = join(base, "mq-bridge");
    return { directory, path: join(directory, `${name}.sock`), mustOwn };
  };
  return [
    candidateIn(run, false),
    ...(runtimeDir?.startsWith("/") ? [candidateIn(runtimeDir, true)] : []),
    candidateIn(tmp, true),
  ];
}

/** Returns why a directory is unusable, or undefined. With `create`, it is created if missing and must be writable. */
async function checkDirectory(
  directory: string,
  mustOwn: boolean,
  { user }: SocketEnvironment,
  create: boolean,
): Promise<string | undefined> {
  try {
    if (create) await createDirectory(directory);
    const { uid } = await stat(directory);
    // The directory's owner could replace the socket.
    if (mustOwn && user !== undefined && uid !== user && uid !== 0) return `belongs to another user (${uid})`;
    if (create) await access(directory, constants.W_OK | constants.X_OK);
    return undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === "EACCES" || code === "EPERM" || code === "EROFS" ? "is not writable" : `cannot be used (${code})`;
  }
}

/** Sets permissions only on directories that it creates, not on existing ones such as /tmp. */
async function createDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
}

async function isSocket(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => undefined))?.isSocket() ?? false;
}

function checkPathLength(url: string, path: string): string {
  const limit = maxSocketPathBytes(process.platform);
  const bytes = Buffer.byteLength(path);
  if (bytes <= limit) return path;
  const reason = `its socket would be ${path}, which has ${bytes} bytes; the path of a socket has at most ${limit}`;
  throw errors.INVALID_CONFIG({ target: url, reason }, { hint: "choose a shorter name or path" });
}
