import type { CopyDefinition } from "@mqb/sdk/commands";
import { REMOTE_URL } from "./address.ts";

export const WILDCARD = /^\/\/(?:0\.0\.0\.0|\*|\[::\]|):\d/;

/** As with HTTP, a copy connects to its source, unless that is a wildcard address or has `connect=false`. */
export const copy: CopyDefinition = {
  source(written, { uri }) {
    const phrases = { starts: "the next message", ends: "the first pause of a second", effect: false } as const;
    if (written["connect"] === undefined && /^wss?$/.test(uri.scheme) && !WILDCARD.test(uri.body)) {
      // The scheme has split the URL of a local address, and left any other whole.
      const isSplit = !REMOTE_URL.test(String(written["url"]));
      const { path: _path, ...rest } = written;
      const config = isSplit ? { ...rest, url: `${uri.scheme}:${uri.body}` } : written;
      return { ...phrases, config: { ...config, connect: true } };
    }
    if (written["connect"] === true) return { ...phrases, config: written };
    return {
      ...phrases,
      config: written,
      notice: `listening on ${String(written["url"])}: each message is passed on`,
    };
  },
};
