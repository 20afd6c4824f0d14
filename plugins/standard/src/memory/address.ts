import { literalsOf } from "@mqb/sdk/unstable";

/** A parsed `topic`: an in-process topic, an IPC address, or a validation error. */
type Address =
  | { readonly topic: string; readonly ipc?: undefined }
  | { readonly topic: string; readonly ipc: IpcAddress }
  | { readonly error: string };

/**
 * `orders` and `memory://orders` are the same in-process topic; `ipc://`, `unix://` and `pipe://` are IPC addresses.
 */
export function parseAddress(text: string, platform?: NodeJS.Platform): Address {
  const url = /^([a-z][a-z0-9+.-]*):\/\/(.*)$/is.exec(text);
  const isIpc = IPC_SCHEMES.includes(url?.[1]?.toLowerCase() ?? "");
  const token = /\$\{[A-Za-z_][\w.]*:[^}]*\}/.exec(isIpc ? text : literalsOf(text).join(""))?.[0];
  if (token !== undefined) return { error: `the topic contains ${token}, which is not supported here` };
  if (!url) return text === "" ? { error: "the topic is empty" } : { topic: text };
  const scheme = url[1]!.toLowerCase();
  const rest = url[2]!;
  if (isIpc) {
    const ipc = parseIpc(text, scheme, rest, platform);
    return "error" in ipc ? ipc : { topic: text, ipc };
  }
  if (scheme !== "memory") {
    return { error: `cannot begin with ${scheme}://, as "${text}" does; use memory://, ipc://, unix:// or pipe://` };
  }
  return rest === "" ? { error: `"${text}" names no topic` } : { topic: rest };
}

/** An IPC address: a socket path, a socket name, or a Windows named pipe. */
export type IpcAddress = { readonly url: string } & (
  | { readonly kind: "path"; readonly path: string }
  | { readonly kind: "name"; readonly name: string }
  | { readonly kind: "pipe"; readonly path: string }
);

const IPC_SCHEMES: readonly string[] = ["ipc", "unix", "pipe"];

/** Maximum socket path length in bytes, limited by the NUL-terminated `sun_path` field. */
export function maxSocketPathBytes(platform: NodeJS.Platform): number {
  return (platform === "linux" || platform === "android" ? 108 : 104) - 1;
}

/** Parses the part after `ipc://`, `unix://` or `pipe://`, or returns the reason why it is invalid. */
function parseIpc(
  url: string,
  scheme: string,
  rest: string,
  platform: NodeJS.Platform = process.platform,
): IpcAddress | { readonly error: string } {
  const windows = platform === "win32";
  const invalid = (reason: string) => ({ error: `"${url}": ${reason}` });
  if (rest === "") return invalid(`${scheme}:// must be followed by a name`);
  if (rest.includes("\0")) return invalid("a name cannot contain NUL");
  if (scheme === "pipe") {
    if (!windows) return invalid(`pipe:// is a named pipe of Windows, and this is ${platform}; use ipc://`);
    if (/[\\/]/.test(rest)) return invalid("the name of a pipe cannot contain a slash or backslash");
    return { url, kind: "pipe", path: `\\\\.\\pipe\\${rest}` };
  }
  if (rest.startsWith("/")) {
    if (windows)
      return invalid(`socket files work on Unix only, and this is ${platform}; use ipc://NAME or pipe://NAME`);
    if (rest.endsWith("/")) return invalid("it names a directory, not a socket file");
    const bytes = Buffer.byteLength(rest);
    const limit = maxSocketPathBytes(platform);
    if (bytes > limit) return invalid(`the path of a socket has at most ${limit} bytes, and this one has ${bytes}`);
    return { url, kind: "path", path: rest };
  }
  if (scheme === "unix") {
    if (windows) return invalid(`unix:// works on Unix only, and this is ${platform}; use ipc://NAME or pipe://NAME`);
    return invalid(`the path must be absolute: unix:///${rest.replace(/^(\.?\/)+/, "")}`);
  }
  if (rest.split(/[\\/]/).some((part) => part === ".." || part === "." || part === "")) {
    return invalid(
      'a name cannot hold "..", "." or empty parts; an absolute path has three slashes: ipc:///run/app/q.sock',
    );
  }
  if (!windows) return { url, kind: "name", name: rest };
  if (/[\\/]/.test(rest)) return invalid("on Windows a name cannot contain a slash or backslash");
  return { url, kind: "pipe", path: `\\\\.\\pipe\\mq-bridge-${rest}` };
}
