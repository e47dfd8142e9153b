// Reads pages as JSON, and prints the text and colour of each panel.
// internal/testsupport/grafanatest/see.go describes both formats.
const { json } = require('node:stream/consumers');
const grafana = require('@grafana/data');
const { theme, framesOf, tilesOf, statesOf, emptyText } = require('./frames');

// Transformations and units need these globals. They are set after the imports, because the
// libraries would otherwise expect a full browser.
globalThis.window = {};
globalThis.navigator ??= { languages: ['en-US'] };

const hex = (color) => grafana.colorManipulator.asHexString(theme.visualization.getColorByName(color)).toLowerCase();
const colorNames = new Map(['green', 'orange', 'red', 'blue', 'purple', 'gray'].map((name) => [hex(name), name]));
colorNames.set(hex('text'), '');

function cell(name, display, colored, links = []) {
  return {
    name: (name ?? '').trim().replace(/ +/g, ' '),
    text: grafana.formattedValueToString(display),
    color: colored && display.color ? colorNames.get(hex(display.color)) ?? display.color : '',
    link: links[0]?.href,
  };
}

const nameOf = (frame) => grafana.getFieldDisplayName(frame.fields[1], frame);

// The text mode "name" shows the name in place of the value, even if there is no name.
function tiles(panel, frames) {
  return tilesOf(panel, frames).map(({ display }) => {
    const shown = panel.options.textMode === 'name' ? { text: display.title ?? '', color: display.color } : display;
    return [cell(display.title, shown, panel.options.colorMode !== 'none')];
  });
}

function table(panel, [frame, ...others]) {
  if (others.length > 0) {
    throw new Error(`${panel.title}: the results are not merged, and Grafana shows only the first`);
  }
  return Array.from({ length: frame.length }, (_, row) => frame.fields.map((field) => cell(
    grafana.getFieldDisplayName(field, frame),
    field.display(field.values[row]),
    field.config.custom.cellOptions.type !== 'auto',
    field.getLinks({ valueRowIndex: row }))));
}

function timeline(panel, frames, page) {
  return frames.map((frame) => statesOf(frame, page)
    .map(({ display }) => cell(nameOf(frame), display, true, frame.fields[1].getLinks({}))));
}

// A line is represented by the first value in its legend, or else by its end.
function lines(panel, frames) {
  const [calc = 'last'] = panel.options.legend.calcs;
  return frames.map((frame) => {
    const field = { ...frame.fields[1], state: undefined };
    return [cell(nameOf(frame), field.display(grafana.reduceField({ field, reducers: [calc] })[calc]), false)];
  });
}

// Buckets are cumulative, so the largest bucket counts all samples in the last step.
function heatmap(panel, frames) {
  const samples = Math.max(...frames.map((frame) => frame.fields[1].values.at(-1)));
  return [[{ text: `${frames.length} buckets, ${Math.round(samples)} samples` }]];
}

const kinds = { stat: tiles, bargauge: tiles, table, 'state-timeline': timeline, timeseries: lines, heatmap };

async function see(answered, page) {
  const { panel, results } = answered;
  const empty = results.flat().length === 0;
  const rowsOf = kinds[panel.type];
  const rows = empty && rowsOf !== tiles ? [[{ text: emptyText(panel) }]] : rowsOf(panel, await framesOf(answered, page), page);
  return { title: panel.title, type: panel.type, empty, rows };
}

async function main() {
  const sights = [];
  for (const page of await json(process.stdin)) {
    Date.now = () => page.to; // Times such as "an hour ago" are relative to the recorded scene.
    sights.push(await Promise.all(page.panels.map((answered) => see(answered, page))));
  }
  process.stdout.write(JSON.stringify(sights));
}

main();
