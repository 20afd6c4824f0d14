import { type OpenContext, routeKey } from "@mqb/sdk";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";

type Context = Pick<OpenContext, "local" | "route">;

const OUTPUT_FOLDERS = routeKey("@mqb/object-store output folders", () => new Map<string, { prefix?: string }>());

/** The folder that a copy writes in this bucket. Its source omits it, as in `mqb copy s3://b/in/ s3://b/in/out/`. */
export function outputFolder(context: Context, { endpoint }: Config, { location }: Client): { prefix?: string } {
  const folders = OUTPUT_FOLDERS.of(context);
  const bucket = JSON.stringify([endpoint, location.root]);

  const folder = folders.get(bucket) ?? {};
  folders.set(bucket, folder);
  return folder;
}
