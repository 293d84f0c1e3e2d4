/** Writes the part of a VCF file that is about one sample, and nothing about any other. */
import type { Assembly } from '../../../interop/genomes/alleles.ts'
import type { Call, Site } from '../../../interop/genomes/site-types.ts'

const FIELDS: Readonly<Record<string, string>> = {
  DP: 'Number=1,Type=Integer,Description="Read depth"',
  GQ: 'Number=1,Type=Float,Description="Genotype quality"',
  PS: 'Number=1,Type=Integer,Description="Phase set"',
}

/** It is the same for every file, because a header can name other samples in any line. */
export const sampleHeader = (sample: string, assembly: Assembly): string =>
  [
    '##fileformat=VCFv4.2',
    `##reference=${assembly}`,
    '##INFO=<ID=END,Number=1,Type=Integer,Description="End position">',
    '##INFO=<ID=SVLEN,Number=.,Type=Integer,Description="Length of a structural variant">',
    '##FORMAT=<ID=GT,Number=1,Type=String,Description="Genotype">',
    ...Object.entries(FIELDS).map(([id, rest]) => `##FORMAT=<ID=${id},${rest}>`),
    `#CHROM\tPOS\tID\tREF\tALT\tQUAL\tFILTER\tINFO\tFORMAT\t${sample}\n`,
  ].join('\n')

/**
 * In a file of several samples, a site or an ALT allele that this sample does not carry shows what
 * another person carries. Both are left out; the result is then empty for the whole site.
 */
export function sampleLine(site: Site, { alleles, values }: Call): string {
  const isAlone = site.calls.length === 1
  if (alleles.length === 0 || (!isAlone && alleles.every((allele) => allele < 1))) return ''
  const carried = [...new Set(alleles)].filter((allele) => allele > 0).map((allele) => allele - 1)
  const kept = isAlone ? [...site.alts.keys()] : carried.sort((a, b) => a - b)
  const genotype = values[0]!
    .replace(/^[/|]/, '')
    .replaceAll(/\d+/g, (allele) => String(kept.indexOf(Number(allele) - 1) + 1))
  const fields = new Map([['GT', genotype]])
  let { filter } = site
  for (const [at, value] of values.entries()) {
    const key = site.keys[at]!
    const pattern = key === 'GQ' ? /^\d+(\.\d+)?$/ : /^\d{1,9}$/
    if (Object.hasOwn(FIELDS, key) && pattern.test(value)) fields.set(key, value)
    // The call failed a filter of its own.
    if (key === 'FT' && !hasPassed(value) && hasPassed(filter)) filter = 'FT'
  }
  const given = site.info.get('SVLEN')?.split(',') ?? []
  // Cutting a value that is too long for the pattern below keeps the joined text short.
  const lengths = kept.map((at) => given[given.length === 1 ? 0 : at]?.slice(0, 11) ?? '')
  const info = [`END=${site.info.get('END')}`, `SVLEN=${lengths.join(',')}`].filter((each) =>
    /^\w+=-?\d{1,9}(,-?\d{1,9})*$/.test(each),
  )
  return `${[
    site.chrom,
    site.pos,
    // Some callers put a sample's name into other ids.
    /^rs\d+$/.test(site.id) && kept.length === site.alts.length ? site.id : '.',
    site.ref,
    kept.map((at) => site.alts[at]).join(',') || '.',
    '.',
    filter,
    info.join(';') || '.',
    [...fields.keys()].join(':'),
    [...fields.values()].join(':'),
  ].join('\t')}\n`
}

export const hasPassed = (filter: string): boolean => filter === 'PASS' || filter === '.'
