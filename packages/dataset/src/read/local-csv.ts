import type { DecoderOptions } from "@mqb/formats";
import { type OpenContext, sessionKey } from "@mqb/sdk";
import { type EarlierFiles, hasCellUses, readCellUses } from "@mqb/sdk/unstable";
import { isFirst } from "../warn-once.ts";

export type LocalCsvContext = Pick<OpenContext, "local" | "log" | "route" | "session" | "tables">;

const EARLIER_FILES = sessionKey<EarlierFiles>("conventions of earlier CSV files");

/**
 * The decoder options that convert the local numbers and dates of a CSV file, if the route needs their values.
 * @param readHead Returns the first bytes of the file. Pass it if decoding starts at a later offset.
 */
export async function localCsvOptions(
  { format, source }: Pick<DecoderOptions, "format" | "source">,
  context: LocalCsvContext,
  readHead?: () => Promise<Buffer>,
): Promise<Pick<DecoderOptions, "local">> {
  if (format !== "csv") return {};

  const log = context.log.module?.("layout") ?? context.log;
  const onChosen = (summary: string): void => {
    if (isFirst(context, summary)) log.info(`${source}: ${summary}`);
  };
  const earlier = context.session.ensure(EARLIER_FILES, () => ({ columns: new Map(), hasDecimalComma: false }));
  const isUsed = (): boolean => hasCellUses(context);
  return { local: { uses: await readCellUses(context), isUsed, earlier, head: await readHead?.(), onChosen } };
}
