// Draws a page with Grafana's components. The grid, the headings, the text of an empty panel and the
// timeline are ours, because its libraries lack them.
import { cacheFieldDisplayNames, dateTime, getDisplayValueAlignmentFactors, getFieldDisplayName, ThemeContext } from '@grafana/data';
import { BarGauge, BigValue, GlobalStyles, PanelChrome, TimeSeries, VizRepeater } from '@grafana/ui';
import { TableNG } from '@grafana/ui/unstable';
import { createRoot } from 'react-dom/client';
import { emptyText, framesOf, statesOf, theme, tilesOf } from '../display/frames';

const page = pages[location.hash.slice(1)];
// The axis ends a second early, because a label at its very end would be cut off.
const range = { from: dateTime(page.from), to: dateTime(page.to - 1000) };
Date.now = () => page.to;

function Tiles({ panel, frames, ...size }) {
  const tile = ({ value: { display, field }, ...place }) => panel.type === 'stat'
    ? <BigValue {...panel.options} {...place} value={display} theme={theme} disableWideLayout={!panel.options.wideLayout} />
    : <BarGauge {...panel.options} {...place} value={display} theme={theme} field={field} />;

  return (
    <VizRepeater {...panel.options} {...size} source={frames} autoGrid={panel.type === 'stat'} itemSpacing={3}
      getValues={() => tilesOf(panel, frames)} getAlignmentFactors={getDisplayValueAlignmentFactors} renderValue={tile} />
  );
}

function Table({ panel, frames, width, height }) {
  const { sortBy, cellHeight } = panel.options;
  return <div style={{ height }}><TableNG data={frames[0]} {...{ width, height, sortBy, cellHeight }} /></div>;
}

function Lines({ panel, ...rest }) {
  return <TimeSeries {...rest} timeRange={{ ...range, raw: range }} timeZone="utc" legend={panel.options.legend} />;
}

function Timeline({ frames, height }) {
  const bar = ({ steps, display }, i) => (
    <div key={i} style={{ flex: steps, background: display.color, color: 'black', overflow: 'hidden', alignContent: 'center' }}>
      &nbsp;{display.text}
    </div>
  );
  return frames.map((frame, i) => (
    <div key={i} style={{ display: 'flex', height: height / frames.length, paddingBottom: 4, fontSize: 12, whiteSpace: 'nowrap' }}>
      <div style={{ width: 140, alignContent: 'center' }}>{getFieldDisplayName(frame.fields[1], frame)}</div>
      {statesOf(frame, page).map(bar)}
    </div>
  ));
}

function Empty({ panel, height }) {
  return <div style={{ height, alignContent: 'center', textAlign: 'center' }}>{emptyText(panel)}</div>;
}

const kinds = { stat: Tiles, bargauge: Tiles, table: Table, timeseries: Lines, 'state-timeline': Timeline };

// The grid has 24 columns. dashboards/pictures_test.go sizes the window by the same rows.
const gap = 8;
const row = 38;
const column = (innerWidth - gap) / 24;

async function draw(answered) {
  const { panel, results } = answered;
  const { x, y, w, h } = panel.gridPos;
  const style = { position: 'absolute', left: gap + x * column, top: gap + y * row };
  if (panel.type === 'row') {
    return <h5 key={panel.id} style={{ ...style, padding: 4 }}>{panel.title}</h5>;
  }

  const frames = await framesOf(answered, page);
  cacheFieldDisplayNames(frames);
  const Kind = results.flat().length === 0 && kinds[panel.type] !== Tiles ? Empty : kinds[panel.type];
  return (
    <div key={panel.id} style={style}>
      <PanelChrome title={panel.title} width={w * column - gap} height={h * row - gap} padding={panel.type === 'stat' ? 'none' : 'md'}>
        {(width, height) => <Kind {...{ panel, frames, width, height }} />}
      </PanelChrome>
    </div>
  );
}

Promise.all(page.panels.map(draw)).then((panels) => createRoot(document.getElementById('page'))
  .render(<ThemeContext.Provider value={theme}><GlobalStyles />{panels}</ThemeContext.Provider>));
