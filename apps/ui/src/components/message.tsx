import { type ReactNode, useState } from "react";
import { formatCount, hexDump, indentJson, visible } from "../format.ts";

const FORMATS = ["JSON", "Text", "Hex"] as const;

export interface MessageData {
  readonly payload: string;
  readonly encoding: "utf8" | "base64";
  readonly metadata: Readonly<Record<string, string>>;
  readonly size?: number;
  readonly truncated?: boolean;
}

interface MessageRowProps {
  readonly label: string;
  readonly message: MessageData;
  readonly onOpen?: () => void;
  readonly children?: ReactNode;
}

/** A one-line preview that expands to the whole message. */
export function MessageRow({ label, message, onOpen, children }: MessageRowProps) {
  const [open, setOpen] = useState(false);
  return (
    <details
      className="message"
      onToggle={({ currentTarget }) => {
        setOpen(currentTarget.open);
        if (currentTarget.open) onOpen?.();
      }}
    >
      <summary>
        <span className="muted">{label}</span>
        <code>{message.encoding === "utf8" ? visible(message.payload.slice(0, 300)) || "(empty)" : "(binary)"}</code>
      </summary>
      {open && (
        <div className="stack">
          <MessageView message={message} />
          {children}
        </div>
      )}
    </details>
  );
}

export function MessageView({ message: { payload, encoding, metadata, size, truncated } }: { message: MessageData }) {
  const bytes =
    encoding === "utf8"
      ? new TextEncoder().encode(payload)
      : Uint8Array.from(atob(payload), (character) => character.charCodeAt(0));
  const text = encoding === "utf8" ? payload : new TextDecoder().decode(bytes);
  const json = encoding === "utf8" ? indentJson(text) : undefined;
  const [chosen, setChosen] = useState<(typeof FORMATS)[number]>();
  const plainFormat = encoding === "utf8" ? "Text" : "Hex";
  const format = chosen ?? (json === undefined ? plainFormat : "JSON");
  const entries = Object.entries(metadata);
  return (
    <>
      <div className="toolbar">
        <div className="segments">
          {FORMATS.map((name) => (
            <button
              key={name}
              type="button"
              aria-pressed={name === format}
              disabled={name === "JSON" && json === undefined}
              onClick={() => setChosen(name)}
            >
              {name}
            </button>
          ))}
        </div>
        <span className="muted">
          {formatCount(size ?? bytes.length)} bytes{truncated && ", truncated for display"}
        </span>
      </div>
      <pre>{format === "Hex" ? hexDump(bytes) : visible(format === "JSON" ? (json ?? text) : text)}</pre>
      {entries.length > 0 && <Fields entries={entries} />}
    </>
  );
}

export function Fields({ entries }: { entries: readonly (readonly [string, string])[] }) {
  return (
    <dl className="fields">
      {entries.map(([name, value]) => (
        <div key={name}>
          <dt>{visible(name)}</dt>
          <dd>{visible(value)}</dd>
        </div>
      ))}
    </dl>
  );
}
