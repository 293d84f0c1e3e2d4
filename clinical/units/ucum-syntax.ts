/** Recognizes the UCUM units of clinical use, since senders also write other units as if UCUM. */
const PREFIX = '(?:da|[TGMkhdcmunpf])?'
const METRIC =
  'm|s|g|l|L|K|mol|eq|osm|kat|U|Hz|N|Pa|J|W|A|V|Ohm|S|Cel|Gy|Sv|Bq|Ci|bar|cal|B|g%|' +
  String.raw`m\[Hg\]|m\[H2O\]|\[iU\]|\[IU\]`
const BRACKETED =
  "in_i|ft_i|mi_i|lb_av|oz_av|degF|pH|HPF|LPF|ppm|ppb|drp|tsp_us|tbs_us|foz_us|cup_us|Cal|CFU|arb'U"
const OTHER = String.raw`%|min|h|d|wk|mo|a|deg|10[*^]|\[(?:${BRACKETED})\]`
const TERM = new RegExp(String.raw`^(?:(?:${PREFIX}(?:${METRIC})|${OTHER})(?:[+-]?\d+)?|\d+)$`)

export const UNIT_LENGTH_MAX = 64

export function isUcum(unit: string): boolean {
  if (unit.length > UNIT_LENGTH_MAX) return false
  // Annotations, parentheses and a leading slash are removed. Each remaining term must be known.
  return unit
    .replace(/(?<=^|[./(])\{[!-z]*\}(?=$|[./)])/g, '1')
    .replace(/\{[!-z]*\}(?=$|[./)])/g, '')
    .replace(/(?<=^|[./])\(([^()/][^()]*)\)(?=$|[./])/g, '$1')
    .replace(/^\//, '')
    .split(/[./]/)
    .every((term) => TERM.test(term))
}
