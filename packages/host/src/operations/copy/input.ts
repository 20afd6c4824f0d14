import * as z from "zod";

export const copyInput = z.strictObject({
  source: z.string().describe("The file or endpoint URI to read from"),
  target: z.string().describe("The file or endpoint URI to write to"),
  filter: z.string().optional().describe("Copy only the messages for which this expression is true"),
  limit: z.int().min(1).optional().describe("Stop after this many delivered messages"),
  drain: z.boolean().optional().describe("Stop when the source is empty. Default: true for a path, false for a URI."),
  wait: z.int().min(0).max(31_536_000).optional().describe("Drain, but wait this many seconds for a first message"),
  if_exists: z
    .enum(["overwrite", "append"])
    .optional()
    .describe("What to do if the target file has content. For a table, overwrite is the load mode replace."),
  load_mode: z
    .enum(["atomic_append", "replace"])
    .optional()
    .describe("Write a drain to a table or collection as one unit"),
  concurrency: z.int().min(1).max(1_000_000).optional().describe("Batches in flight. Default: 4."),
  batch_size: z.int().min(1).max(100_000_000).optional().describe("Default: the target's preference, or 1024"),
  resume: z.boolean().optional().describe("true continues the previous copy; false ignores any stored position"),
  on_error: z
    .enum(["drop", "fail"])
    .optional()
    .describe("For a rejected row. Default: fail if the source consumes it or stores a position, otherwise drop."),
  startup_timeout: z.int().min(1).max(86_400).optional().describe("Seconds to wait for connections. Default: 15."),
});

export type CopyInput = z.output<typeof copyInput>;
