import { sqlErrors } from "@mqb/sql";

/** Converts the server's rejection of a configured statement to a `config` error that names the option. */
export async function validateStatement<T>(prepared: Promise<T>, field: string): Promise<T> {
  try {
    return await prepared;
  } catch (cause) {
    const { code, message } = cause as { readonly code?: unknown; readonly message: string };
    if (!/^(?:0A|22|42)/.test(String(code))) throw cause;
    throw sqlErrors.STATEMENT({ field, reason: message }, { cause });
  }
}
