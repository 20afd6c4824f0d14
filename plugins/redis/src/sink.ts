import { ACCEPTED, batchSink, Destination, failed } from "@mqb/sdk";
import type { Redis } from "ioredis";
import { type Config, streamOf } from "./config.ts";
import { toFields } from "./convert.ts";
import { isTooLarge } from "./errors.ts";

interface Addition {
  readonly stream: string;
  readonly fields: readonly (string | Buffer)[];
}

const MIB = 1024 * 1024;
/** The default `proto-max-bulk-len`. The server closes the connection on a larger value. */
const MAX_VALUE_BYTES = 512 * MIB;

export const sink = batchSink<Config, Redis, Addition>({
  capabilities: () => ({ confirms: true }),
  open(context) {
    const { client, config } = context;
    const destination = new Destination(streamOf(config, context), context, (name) =>
      name === "" ? "it is empty" : undefined,
    );
    const options = config.maxlen ? ["MAXLEN", config.approx_trim ? "~" : "=", String(config.maxlen), "*"] : ["*"];
    return {
      limits: { bytes: 16 * MIB, messageBytes: MAX_VALUE_BYTES },
      toRecord: (batch, index) => ({
        stream: destination.resolve(batch, index),
        fields: toFields(batch, index),
      }),
      async write(records) {
        const pipeline = client.pipeline();
        for (const { stream, fields } of records) pipeline.call("xadd", [stream, ...options, ...fields]);
        const results = (await pipeline.exec())!;
        if (results.every(([error]) => !error)) return undefined;
        // Entries that overtook a failed one are sent again, so that each stream ends in the original order.
        const failures = new Map<string, Error>();
        return results.map(([ownError], i) => {
          const { stream } = records[i]!;
          const error = ownError ?? failures.get(stream);
          if (error && !isTooLarge(error)) failures.set(stream, error);
          return error ? failed(error) : ACCEPTED;
        });
      },
    };
  },
});
