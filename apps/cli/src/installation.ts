import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Installation } from "@mqb/host";
import { importPlugin } from "./import-plugin.ts";

export function installation(): Installation {
  const folder = fileURLToPath(new URL("..", import.meta.url));
  const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { readonly version: string };
  return { folder, version, importPlugin };
}
