import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useEffect, useRef, useState } from "react";
import { ErrorNotice } from "../../components/feedback.tsx";
import { plural } from "../../format.ts";
import { type Source, validate } from "./validate.ts";

const DEBOUNCE_MS = 400;
const TONES = { error: "bad", warning: "warning", note: "neutral" };

interface EditorProps {
  readonly text: string;
  readonly source: Source;
  readonly onChange: (text: string) => void;
}

export function Editor({ text, source, onChange }: EditorProps) {
  const input = useRef<HTMLTextAreaElement>(null);
  const [document, setDocument] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setDocument(text), DEBOUNCE_MS);
    return () => clearTimeout(timer);
  }, [text]);
  const {
    data,
    failureReason: error,
    isPlaceholderData,
  } = useQuery({
    queryKey: ["configuration", "check", document, source],
    queryFn: ({ signal }) => validate(document, source, signal),
    placeholderData: keepPreviousData,
  });
  const isValidating = (!error && (!data || isPlaceholderData)) || document !== text;
  const lines = text.split("\n");
  const invalidLines = new Set(data?.problems.filter(({ level }) => level === "error").map(({ line }) => line));
  const goTo = (line: number, column: number): void => {
    const offset = lines.slice(0, line - 1).reduce((total, { length }) => total + length + 1, column - 1);
    input.current?.setSelectionRange(offset, offset);
    input.current?.focus();
  };
  const failure = data?.errors === 0 ? "Masked values prevent a full check" : plural(data?.errors ?? 1, "error");
  const verdict = data?.ok ? `Valid: ${plural(data.routes.length, "route")}` : failure;
  const summary = error ? "Not validated" : verdict;
  return (
    <div className="columns wide">
      <div className="card editor">
        <div aria-hidden="true">
          {Array.from(lines, (_, index) => index + 1).map((line) => (
            <div key={line} className={invalidLines.has(line) ? "invalid" : undefined}>
              {line}
            </div>
          ))}
        </div>
        <textarea
          ref={input}
          aria-label="Configuration in YAML"
          value={text}
          rows={Math.max(20, lines.length + 1)}
          wrap="off"
          spellCheck={false}
          onChange={({ target }) => onChange(target.value)}
        />
      </div>
      <section className="card stack sticky">
        <h2 aria-live="polite">{isValidating ? "Validating…" : summary}</h2>
        <ErrorNotice error={error} />
        {data?.problems.map(({ level, line, column, message, hint, text: key }) => (
          <div key={key} className={`notice ${TONES[level]}`}>
            {line > 0 && (
              <button type="button" className="link" onClick={() => goTo(line, column)}>
                Line {line}
              </button>
            )}{" "}
            {level}: {message}
            {hint && <span className="hint">Hint: {hint}</span>}
          </div>
        ))}
      </section>
    </div>
  );
}
