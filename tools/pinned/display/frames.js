// Applies Grafana's transformations and overrides to a panel's query results. Only the first step,
// converting the results to data frames, is our own code. In Grafana, the data source does that.
const grafana = require('@grafana/data');

const theme = grafana.createTheme();

// Grafana's application fills these two registries when it starts.
grafana.standardTransformersRegistry.setInit(() =>
  ['merge', 'organizeFields', 'sortBy'].map((name) => grafana.standardTransformers[`${name}Transformer`])
    .map((t) => ({ id: t.id, name: t.name, transformation: () => t })));

const standard = {
  displayName: grafana.displayNameOverrideProcessor,
  unit: grafana.stringOverrideProcessor,
  noValue: grafana.stringOverrideProcessor,
  decimals: grafana.numberOverrideProcessor,
  min: grafana.numberOverrideProcessor,
  max: grafana.numberOverrideProcessor,
  color: grafana.identityOverrideProcessor,
  mappings: grafana.valueMappingsOverrideProcessor,
  thresholds: grafana.thresholdsOverrideProcessor,
  links: grafana.dataLinksOverrideProcessor,
};

function registryFor({ defaults, overrides }) {
  const custom = new Set([
    ...Object.keys(defaults.custom ?? {}).map((name) => `custom.${name}`),
    ...overrides.flatMap((o) => o.properties.map((p) => p.id)).filter((id) => id.startsWith('custom.')),
  ]);
  return new grafana.FieldConfigOptionsRegistry(() => [...Object.keys(standard), ...custom].map((id) => ({
    id,
    name: id,
    path: id.replace('custom.', ''),
    isCustom: custom.has(id),
    process: standard[id] ?? grafana.identityOverrideProcessor,
    settings: { expandTemplateVars: id === 'displayName' },
    shouldApply: (field) => field.type !== 'time',
  })));
}

const number = (text) => Number(text.replace('Inf', 'Infinity'));

// A line has a gap where its value is not a number.
const point = (text) => Number.isFinite(number(text)) ? number(text) : null;

function seriesFrame({ refId, range, legendFormat = '' }, { labels, times, values }, step) {
  const displayNameFromDS = legendFormat.replace(/{{(\w+)}}/g, (_, label) => labels[label] ?? '');
  return grafana.createDataFrame({
    refId,
    fields: [
      { name: 'Time', type: 'time', values: times, config: { interval: step } },
      { name: 'Value', type: 'number', values: values.map(range ? point : number), labels, config: { displayNameFromDS } },
    ],
  });
}

// A query without results still gets a frame, so that its column stays in the table.
function tableFrame({ refId }, series, alone) {
  const labels = [...new Set(series.flatMap((s) => Object.keys(s.labels)))];
  const column = (name, type, of) => ({ name, type, values: series.map(of) });
  return grafana.createDataFrame({
    refId,
    fields: [
      column('Time', 'time', (s) => s.times[0]),
      ...labels.map((label) => column(label, 'string', (s) => s.labels[label] ?? '')),
      column(alone ? 'Value' : `Value #${refId}`, 'number', (s) => number(s.values[0])),
    ],
  });
}

// Substitutes series labels and row values for the variables in a data link or a display name.
function replaceVariables(text, scoped) {
  if (text === '${__field.displayName}') {
    const { field, frame, data } = scoped.__dataContext.value;
    return grafana.getFieldDisplayName(field, frame, data);
  }
  return text.replace(/\$\{__(field\.labels|data\.fields)\.(\w+)(:percentencode)?}/g, (_, source, name, encoded) => {
    const { frame, field, rowIndex } = scoped.__dataContext.value;
    const values = source === 'field.labels' ? field.labels : grafana.getFieldDisplayValuesProxy({ frame, rowIndex });
    return (encoded ? encodeURIComponent : encodeURI)(values[name] ?? '');
  });
}

// Graphs and timelines insert null for each missing step, and then replace it if "No value" reads as a number.
// See prepareGraphableFields and prepareTimelineFields in Grafana's application.
function withGaps(frame, { from, to }) {
  return grafana.nullToValue(grafana.applyNullInsertThreshold({ frame, refFieldPseudoMin: from, refFieldPseudoMax: to }));
}

async function framesOf({ panel, results }, page) {
  const { targets, fieldConfig, transformations = [] } = panel;
  let data = targets.flatMap((target, i) => target.format === 'table'
    ? tableFrame(target, results[i], targets.length === 1)
    : results[i].map((series) => seriesFrame(target, series, page.step)));

  // Grafana would skip a transformation that is not registered.
  transformations.forEach((t) => grafana.standardTransformersRegistry.get(t.id));
  await grafana.transformDataFrame(transformations, data).forEach((transformed) => { data = transformed; });

  const fieldConfigRegistry = registryFor(fieldConfig);
  const frames = grafana.applyFieldOverrides({ data, fieldConfig, fieldConfigRegistry, replaceVariables, theme, timeZone: 'utc' });
  return ['timeseries', 'state-timeline'].includes(panel.type) ? frames.map((frame) => withGaps(frame, page)) : frames;
}

// Returns the tiles of a stat, or the bars of a bar gauge.
function tilesOf({ type, fieldConfig, options: { reduceOptions } }, data) {
  const tiles = grafana.getFieldDisplayValues({ data, fieldConfig, reduceOptions, replaceVariables, theme, timeZone: 'utc' });

  // See clearNameForSingleSeries in Grafana's application.
  if (type === 'bargauge' && tiles.length === 1 && !tiles[0].field.displayName) {
    delete tiles[0].display.title;
  }
  return tiles;
}

// Returns the bars in one row of a state timeline. Grafana's libraries do not include this panel,
// so a dashboard lint rule allows only the options that draw each value as the field displays it.
function statesOf({ fields: [time, field] }, { from, to, step }) {
  const states = [];
  for (let at = from; at <= to; at += step) {
    const value = field.values[time.values.findLastIndex((t) => t <= at)] ?? undefined; // A state lasts until the next value.
    if (states.length === 0 || !Object.is(states.at(-1).value, value)) {
      states.push({ value, steps: 0, display: value === undefined ? { text: '' } : field.display(value) });
    }
    states.at(-1).steps++;
  }
  return states;
}

const emptyText = (panel) => panel.fieldConfig.defaults.noValue ?? 'No data';

module.exports = { theme, framesOf, tilesOf, statesOf, emptyText };
