/** Places the sizes of a database in a picture that is 1000 wide and 100 high. Its texts stand beside it, since it is stretched. */
import { present } from '../../../api/present.ts';
import type { ClusterPage, DatabaseSize } from './model.ts';

export const WIDTH = 1_000;
export const HEIGHT = 100;

export type Point = { readonly x: number; readonly y: number; readonly isSnapshot: boolean };

export type Chart = {
  readonly from: string;
  readonly to: string;
  readonly points: readonly Point[];
  readonly quotaY?: number;
};

/** Room above the highest line, so that it is not cut in half. */
const HEADROOM = 1.05;

/** Undefined before there are two sizes, since a single one is no picture. */
export const chartOf = ({ sizes, quotaBytes }: ClusterPage['database']): Chart | undefined => {
  const [first, last] = [sizes[0], sizes.at(-1)];
  if (first === undefined || last === undefined || first.at === last.at) return undefined;
  const [from, to] = [Date.parse(first.at), Date.parse(last.at)];
  const top = Math.max(quotaBytes ?? 0, ...sizes.map(({ bytes }) => bytes)) * HEADROOM;
  const yOf = (bytes: number): number => (top === 0 ? HEIGHT : HEIGHT - (bytes / top) * HEIGHT);
  const pointOf = ({ at, bytes, snapshot }: DatabaseSize): Point => ({
    x: ((Date.parse(at) - from) / (to - from)) * WIDTH,
    y: yOf(bytes),
    isSnapshot: snapshot !== undefined,
  });
  return {
    from: first.at,
    to: last.at,
    points: sizes.map(pointOf),
    ...present({ quotaY: quotaBytes === undefined ? undefined : yOf(quotaBytes) }),
  };
};
