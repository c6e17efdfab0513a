import type { Measurement } from './function.ts';

const formatValue = (value: number): string => (Number.isInteger(value) ? String(value) : value.toFixed(2));

export const printMeasurement = ({ what, value, unit, budget, atLeast }: Measurement): void => {
  const verdict =
    budget !== undefined
      ? `  budget ${formatValue(budget)} ${unit}  ${value <= budget ? 'met' : 'MISSED'}`
      : atLeast !== undefined
        ? `  budget at least ${atLeast} ${unit}  ${value >= atLeast ? 'met' : 'MISSED'}`
        : '';
  console.log(`${what.padEnd(58)}${`${formatValue(value)} ${unit}`.padStart(12)}${verdict}`);
};
