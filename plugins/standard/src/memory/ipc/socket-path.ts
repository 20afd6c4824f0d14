import { constants } from "node:fs";
import { access, lstat, mkdir, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import { errors } from "../../errors.ts";
import { type IpcAddress, longestPath } from "./address.ts";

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
    const folder = dirname(address.path);
    try {
      await createDirectory(folder);
    } catch (cause) {
      throw errors.IPC_FOLDER({ url: address.url, folder }, { cause });
    }
    return address.path;
  }
  const tried: string[] = [];
  for (const candidate of candidates(address.name, environment)) {
    const reason = await whyUnusable(candidate.folder, candidate.own, environment, true);
    if (reason === undefined) return fitting(address.url, candidate.path);
    tried.push(`${candidate.folder} ${reason}`);
  }
  throw errors.IPC_NO_FOLDER({ url: address.url, tried });
}

/** Returns the socket path for a publisher: the first candidate that has a socket, otherwise the expected path. */
export async function resolveConnectPath(
  address: IpcAddress,
  environment: SocketEnvironment = socketEnvironment(),
): Promise<string> {
  if (address.kind !== "name") return address.path;
  const places = candidates(address.name, environment);
  for (const { path, folder, own } of places) {
    if (!(await isSocket(path))) continue;
    const reason = await whyUnusable(folder, own, environment, false);
    if (reason === undefined) return fitting(address.url, path);
    throw errors.IPC_FOREIGN({ url: address.url, path, reason: `${folder} ${reason}` });
  }
  throw errors.IPC_UNREACHABLE({
    target: address.url,
    reason: `there is no socket at ${places.map(({ path }) => path).join(", ")}`,
  });
}

interface Candidate {
  readonly path: string;
  /** The directory of named sockets. */
  readonly folder: string;
  /** Whether this user must own the directory, because its parent is world-writable. */
  readonly own: boolean;
}

function candidates(name: string, { run, runtimeDir, tmp }: SocketEnvironment): Candidate[] {
  const at = (base: string, own: boolean): Candidate => {
    const folder = join(base, "mq-bridge");
    return { folder, path: join(folder, `${name}.sock`), own };
  };
  return [at(run, false), ...(runtimeDir?.startsWith("/") ? [at(runtimeDir, true)] : []), at(tmp, true)];
}

/** Returns why a directory is unusable, or undefined. With `make`, it is created if missing and must be writable. */
async function whyUnusable(
  folder: string,
  own: boolean,
  { user }: SocketEnvironment,
  make: boolean,
): Promise<string | undefined> {
  try {
    if (make) await createDirectory(folder);
    const { uid } = await stat(folder);
    // The directory's owner could replace the socket.
    if (own && user !== undefined && uid !== user && uid !== 0) return `belongs to another user (${uid})`;
    if (make) await access(folder, constants.W_OK | constants.X_OK);
    return undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === "EACCES" || code === "EPERM" || code === "EROFS" ? "is not writable" : `cannot be used (${code})`;
  }
}

/** Sets permissions only on directories that it creates, not on existing ones such as /tmp. */
async function createDirectory(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
}

async function isSocket(path: string): Promise<boolean> {
  return (await lstat(path).catch(() => undefined))?.isSocket() ?? false;
}

function fitting(url: string, path: string): string {
  const limit = longestPath(process.platform);
  const bytes = Buffer.byteLength(path);
  if (bytes > limit) throw errors.IPC_PATH_TOO_LONG({ url, path, bytes, limit });
  return path;
}
