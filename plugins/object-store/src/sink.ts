import {
  configuredNaming,
  hasPositions,
  openWriter,
  withInferredTypes,
  withJsonCells,
  writeCapabilities,
  writeModeOf,
} from "@mqb/dataset";
import { formatOf, isEnvelope } from "@mqb/formats";
import { once, openWith, type Sink } from "@mqb/sdk";
import type { Client } from "./client.ts";
import type { Config } from "./config.ts";
import { outputFolder } from "./output-folders.ts";

export const sink: Sink<Config, Client> = {
  capabilities: (config, context) => ({
    ...writeCapabilities(writeModeOf(config, context.routeInput), config, context),
    payloadOnly: config.format === "parquet" || !isEnvelope(formatOf(config.format)),
    savesMetadata: config.format !== "parquet" && isEnvelope(formatOf(config.format)),
  }),
  // Unless files roll, each batch is one object, and small Parquet files are slow to query.
  hints: (config, { routeInput }) =>
    config.format === "parquet" && writeModeOf(config, routeInput) !== "rolling" ? { defaultBatchSize: 16_384 } : {},
  open: (options, context, connect) =>
    openWith(
      connect,
      context,
      async ({ client, target }, connection) => {
        const { bucket, location } = client;
        if (context.drain?.endsAtBacklog && location.prefix !== "")
          outputFolder(context, options, client).prefix = `${location.prefix}/`;
        // Dead letters are single messages, and their source does not add positions for them.
        const mode = writeModeOf(options, context.storesDeadLetters ? undefined : context.routeInput);
        const folder = { bucket, prefix: location.prefix, isLocal: location.provider === "local", target };
        const classify = (error: unknown) => connection.classify(error);
        const isNamedByTime = mode === "write_time" || configuredNaming(options) === "write_time";
        const hasDates = isNamedByTime || !hasPositions(context.routeInput);
        const writer = await openWriter({ ...folder, mode, options, hasDates, classify }, context);
        const close = async (): Promise<void> => {
          try {
            await writer.close();
          } finally {
            await connection.release();
          }
        };
        const publisher = withJsonCells({ ...writer, close: once(close) }, options.format, context);
        return withInferredTypes(publisher, options, context);
      },
      (late) => late.close(),
    ),
};
