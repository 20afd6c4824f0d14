import { basename } from "node:path";
import { optionsOfFile, type RecordSettings, settingsOf } from "@mqb/dataset";
import { type AtRestCipher, codecOfPath, formatExtension, isSingleByte, openEncryption } from "@mqb/formats";
import type { OpenContext } from "@mqb/sdk";
import type { FileConfig } from "../../config.ts";

/** How one file is decoded. */
export interface FileFormat {
  readonly config: FileConfig;
  readonly settings: RecordSettings;
}

/** Chooses the format of each file of a source. */
export class FileFormats {
  private readonly config: FileConfig;
  private readonly isFileSet: boolean;
  private readonly cipher: AtRestCipher | undefined;
  private readonly byExtensions = new Map<string, FileFormat>();

  /** @param isFileSet Whether the source is a folder or a pattern. */
  constructor(config: FileConfig, isFileSet: boolean, context: Pick<OpenContext, "service" | "baseDir">) {
    this.config = config;
    this.isFileSet = isFileSet;
    this.cipher = openEncryption(config.encryption, context);
  }

  /**
   * The format follows from the name under which a file was listed, and a rotation can add a codec.
   * @param path Where the file is now.
   * @throws A `config` error if the format must be inferred from an unknown extension.
   */
  of(name: string, path: string): FileFormat {
    // A file that the configuration names has the configured compression, whatever its suffix.
    const isConfigured = !this.isFileSet && basename(path) === basename(name);
    const codec = isConfigured ? undefined : codecOfPath(path);
    const key = `${formatExtension(name)} ${codecOfPath(name)} ${codec}`;

    let format = this.byExtensions.get(key);
    if (!format) {
      const own = optionsOfFile(this.config, name);
      // The compression of a Parquet file is that of its columns.
      const compression = own.format === "parquet" ? "none" : (codec ?? own.compression);
      const config = { ...own, compression };
      format = { config, settings: withByteOffsets(settingsOf(config, this.cipher)) };
      this.byExtensions.set(key, format);
    }
    return format;
  }
}

/** Leaves a single-byte encoding to the `SingleByteDecoder`, so that offsets and checksums refer to the file's own bytes. */
function withByteOffsets(settings: RecordSettings): RecordSettings {
  const { encoding, ...packing } = settings.packing;
  if (encoding === undefined || !isSingleByte(encoding)) return settings;
  return { ...settings, packing, isPacked: (packing.compression ?? packing.cipher) !== undefined };
}
