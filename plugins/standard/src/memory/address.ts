import { literalsOf } from "@mqb/sdk";
import { IPC_SCHEMES, type IpcAddress, parseIpc } from "./ipc/address.ts";

/** A parsed `topic`: an in-process topic, an IPC address, or a validation error. */
export type Address =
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
