/** Names the genetic files that people mistake for VCF, and says how to convert each. */

const FORMATS: readonly (readonly [RegExp, string])[] = [
  [
    /^\[Header\]/,
    'the file is an Illumina genotyping report; export the genotypes as VCF from the array software',
  ],
  [
    /23andMe|AncestryDNA|MyHeritage|Living ?DNA|^[# "]*rsid"?[\t,; ]+"?chr|^"?(?:rs|i)\d+"?[\t,; ]+"?\w{1,5}"?[\t,; ]+"?\d/im,
    'the file is consumer raw data, as from 23andMe or AncestryDNA, which has no reference ' +
      'alleles; convert its columns rsid, chromosome, position and genotype with ' +
      '`bcftools convert --tsv2vcf FILE -f REFERENCE.fa -s SAMPLE -o OUT.vcf`, and the ' +
      "reference of the file's build",
  ],
  [/^[@>]/, 'the file holds sequences (FASTQ, FASTA or SAM); call its variants first'],
  [
    /^\w{1,5}[\t ]\S{1,200}[\t ][\d.]{1,20}[\t ]\d+(?:[\t ]\w+[\t ]\w+)?$/m,
    "the file is PLINK's list of variants; export the genotypes with `plink2 --export vcf`",
  ],
]

/** `head` is the first lines of a file. Undefined if they are of no known format. */
export const otherFormatOf = (head: string): string | undefined =>
  head.startsWith('##fileformat=VCF') || head.includes('\n#CHROM')
    ? undefined
    : FORMATS.find(([pattern]) => pattern.test(head))?.[1]
