/** Recognizes the UCUM units of clinical use, since senders also write other units as if UCUM. */
const PREFIX = '(?:da|[TGMkhdcmunpf])?'
const METRIC =
  'm|s|g|l|L|K|mol|eq|osm|kat|U|Hz|N|Pa|J|W|A|V|Ohm|S|Cel|Gy|Sv|Bq|Ci|bar|cal|B|g%|' +
  String.raw`m\[Hg\]|m\[H2O\]|\[iU\]|\[IU\]`
const BRACKETED =
  "in_i|ft_i|mi_i|lb_av|oz_av|degF|pH|HPF|LPF|ppm|ppb|drp|tsp_us|tbs_us|foz_us|cup_us|Cal|CFU|arb'U"
const OTHER = String.raw`%|min|h|d|wk|mo|a|deg|10[*^]|\[(?:${BRACKETED})\]`
/** One term: a unit with any prefix and exponent, such as `cm2`, or a whole number. */
const TERM = new RegExp(String.raw`^(?:(?:${PREFIX}(?:${METRIC})|${OTHER})(?:[+-]?\d+)?|\d+)$`)

/** An annotation that is a whole term, as in `{beats}/min`. It stands for 1. */
const LONE_ANNOTATION = /(?<=^|[./(])\{[!-z]*\}(?=$|[./)])/g
/** An annotation after a unit, as in `g{creat}`. */
const TRAILING_ANNOTATION = /\{[!-z]*\}(?=$|[./)])/g
/** Terms in parentheses, as in `mg/(24.h)`. */
const PARENTHESES = /(?<=^|[./])\(([^()/][^()]*)\)(?=$|[./])/g

export const UNIT_LENGTH_MAX = 64

export function isUcum(unit: string): boolean {
  if (unit.length > UNIT_LENGTH_MAX) return false
  // Annotations, parentheses and a leading slash are removed. Each remaining term must be known.
  return unit
    .replace(LONE_ANNOTATION, '1')
    .replace(TRAILING_ANNOTATION, '')
    .replace(PARENTHESES, '$1')
    .replace(/^\//, '')
    .split(/[./]/)
    .every((term) => TERM.test(term))
}
