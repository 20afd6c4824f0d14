import type { MiddlewareCommands } from "@mqb/sdk/commands";
import { isMap } from "@mqb/sdk/unstable";

/** How a copy or a short route configures a lookup. */
export const commands: MiddlewareCommands = {
  lookup(written, [key, index]) {
    const { entries } = Object(written);
    const entry: unknown = key === "entries" ? entries[index!] : written;
    return isMap(entry) ? { payload: entry["payload"], metadata: entry["metadata"] } : {};
  },
};
