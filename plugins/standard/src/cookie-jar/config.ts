import { field, integer } from "@mqb/sdk";
import * as z from "zod";

const key = z.string().min(1, { error: "expected a metadata key" });

export const cookieJarSchema = z.strictObject({
  shared_scope: z
    .string()
    .nullish()
    .meta({
      description: "Jars with the same scope share their entries. By default, each middleware has its own jar.",
      examples: ["login-session"],
    }),
  cookie_metadata_key: field(key, "cookie", { description: "Metadata key for outgoing cookies." }),
  set_cookie_metadata_key: field(key, "set-cookie", {
    description: "Metadata key for incoming cookies, one per line.",
  }),
  capture_metadata_keys: field(z.array(key), [], {
    description: "Additional metadata keys whose values are stored.",
    examples: [["x-csrf-token"]],
  }),
  export_metadata_prefix: z
    .string()
    .nullish()
    .meta({
      description:
        "Copies all entries into the metadata as `<prefix>cookie.<name>` and `<prefix>value.<key>`. They are forwarded with the message, including to a dlq.",
      examples: ["session."],
    }),
  inject_metadata: field(
    z.record(key, z.string()),
    {},
    {
      description:
        "Maps metadata keys to jar entries: `cookie.<name>` or `value.<key>`. A bare name matches a value, then a cookie. Existing metadata is not overwritten.",
      examples: [{ "x-csrf-token": "value.x-csrf-token" }],
    },
  ),
  max_cookies: field(integer(0), 256, {
    description: "Maximum number of cookies and values; the oldest entries are evicted.",
  }),
});

export type CookieJarConfig = z.input<typeof cookieJarSchema>;
export type CookieJarSettings = z.output<typeof cookieJarSchema>;
