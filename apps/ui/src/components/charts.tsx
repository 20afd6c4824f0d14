import { useEffect, useRef } from "react";
import uPlot from "uplot";
import { formatCompact, formatTime } from "../format.ts";
import type { Series, Values } from "../status.ts";
import { useTheme } from "../theme.ts";

const HEIGHT = 150;
const MIN_SPAN_SECONDS = 60;

export function Charts({ series: { times, throughput, errors, lag } }: { series: Series }) {
  return (
    <div className="charts">
      <Chart title="Throughput" unit="messages/s" color="--accent" times={times} values={throughput} />
      <Chart title="Errors" unit="messages/s" color="--bad" times={times} values={errors} />
      <Chart title="Lag" unit="messages" color="--warning" times={times} values={lag} />
    </div>
  );
}

interface ChartProps {
  readonly title: string;
  readonly unit: string;
  /** The name of a CSS variable. */
  readonly color: string;
  readonly times: number[];
  readonly values: Values;
}

function Chart({ title, unit, color, times, values }: ChartProps) {
  const container = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const theme = useTheme();
  // A canvas does not follow CSS, so a new theme needs a new plot.
  useEffect(() => {
    const element = container.current!;
    const created = new uPlot(plotOptions(element, color), [[], []], element);
    const observer = new ResizeObserver(() => created.setSize({ width: element.clientWidth, height: HEIGHT }));
    observer.observe(element);
    plot.current = created;
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [color, theme]);
  useEffect(() => plot.current?.setData([times, values]));
  const latest = values.at(-1) ?? null;
  return (
    <section className="card chart" aria-label={title}>
      <header>
        <h2>{title}</h2>
        <span className="muted">
          {latest === null ? (
            "not reported"
          ) : (
            <>
              <strong>{formatCompact(latest)}</strong> {unit}
            </>
          )}
        </span>
      </header>
      <div ref={container} role="img" aria-label={`${title} over time`} />
    </section>
  );
}

function plotOptions(element: HTMLElement, color: string): uPlot.Options {
  const css = (name: string): string => getComputedStyle(element).getPropertyValue(name);
  const axis = { stroke: css("--muted"), font: "11px system-ui, sans-serif", ticks: { show: false } };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { range: (_, first, last) => [Math.min(first, last - MIN_SPAN_SECONDS), last] },
      y: { range: (_, __, max) => [0, Math.max(1, max * 1.2)] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 80,
        grid: { show: false },
        values: (_, ticks) => ticks.map((t) => formatTime(t * 1000)),
      },
      {
        ...axis,
        size: 44,
        grid: { stroke: css("--border"), width: 1 },
        values: (_, ticks) => ticks.map(formatCompact),
      },
    ],
    series: [{}, { stroke: css(color), fill: `${css(color)}22`, width: 2, points: { show: false } }],
  };
}

export function Sparkline({ values }: { values: Values }) {
  const recent = values.filter((value) => value !== null).slice(-60);
  const max = Math.max(1, ...recent) * 1.2;
  const points = recent.map(
    (value, index) => `${(index * 90) / Math.max(1, recent.length - 1)},${23 - (value / max) * 22}`,
  );
  return (
    <svg className="sparkline" width="90" height="24" aria-hidden="true">
      <polyline points={points.join(" ")} />
    </svg>
  );
}
