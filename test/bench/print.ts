import type { Measurement } from './function.ts';

const formatValue = (value: number): string => (Number.isInteger(value) ? String(value) : value.toFixed(2));

const formatRatio = ({ value, unit, before }: Measurement): string =>
  before === undefined
    ? ''
    : `  was ${`${formatValue(before)} ${unit}`.padStart(10)}  ratio ${before === 0 ? '   -' : (value / before).toFixed(2)}`;

const formatVerdict = ({ value, unit, budget, atLeast }: Measurement): string =>
  budget !== undefined
    ? `  budget ${formatValue(budget)} ${unit}  ${value <= budget ? 'met' : 'MISSED'}`
    : atLeast !== undefined
      ? `  budget at least ${atLeast} ${unit}  ${value >= atLeast ? 'met' : 'MISSED'}`
      : '';

export const formatMeasurement = (measurement: Measurement): string => {
  const { what, value, unit } = measurement;
  const figure = `${formatValue(value)} ${unit}`.padStart(12);
  return `${what.padEnd(58)}${figure}${formatRatio(measurement)}${formatVerdict(measurement)}`;
};

export const printMeasurement = (measurement: Measurement): void => console.log(formatMeasurement(measurement));
