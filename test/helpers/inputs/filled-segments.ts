// HL7 v2 segments in which every field has a value, made from a table of the fields' data types.
// Releases have converted these very values, so change none. See filled-sources.ts.

/**
 * The fields of each segment in order, as of HL7 v2.5.1 with the additions of later versions. An
 * entry is a data type, or `=` and the value itself where a made-up one would mean nothing.
 */
const FIELDS: Readonly<Record<string, string>> = {
  SFT: 'XON ST ST ST TX TS',
  EVN: 'ID TS TS IS XCN TS HD',
  PID: `SI CX CX CX XPN XPN =19790402 =F XPN =2106-3^White^CDCREC XAD IS XTN XTN =es^Spanish^ISO639
    =M^Married^HL70002 CWE CX =123-45-6789 ST CX =2135-2^Hispanic^CDCREC ST =Y NM CWE CWE CWE TS =Y
    =N IS TS HD CWE CWE ST CWE CWE XTN`,
  PD1: 'IS IS XON XCN IS IS =Y =Y =N CX CWE =N DT XON CWE =A DT DT IS IS IS DT',
  NK1: `SI XPN =MTH^Mother^HL70063 XAD XTN XTN =C^Emergency^HL70131 DT DT ST CWE CX XON CWE =F TS IS
    IS CWE CWE IS CWE =N IS CWE XPN CWE CWE CWE XPN XTN XAD CX IS CWE IS ST ST IS XTN XTN`,
  ROL: 'EI =AD =AT^Attending^HL70443 XCN TS TS CWE CWE CWE CWE XAD XTN PL XON',
  PRT: 'EI =AD CWE =OP^Orderer^HL70912 XCN CWE CWE XON PL EI TS TS CWE XAD XTN',
  PV1: `SI =I PL =E CX PL XCN XCN XCN =MED PL IS =R =7 =A1 =N XCN IS CX IS IS IS IS IS DT NM NM IS IS
    DT IS NM NM IS DT =01 DLD CWE IS IS IS PL PL TS TS NM NM NM NM CX =V XCN ST CX`,
  PV2: `PL CWE CWE CWE ST ST IS TS TS NM NM ST XCN DT =N IS DT IS =N NM IS =N XON IS =1 DT IS DT DT
    CWE IS =N TS =N =N =N =N CWE CWE CWE CWE CWE =Y =Y CWE DT TS TS IS DT`,
  MRG: 'CX CX CX CX CX CX XPN',
  AL1: 'SI =DA^Drug^HL70127 DRUG =SV^Severe^HL70128 =Hives~Wheeze DT',
  IAM: `SI =FA^Food^HL70127 CWE =MO^Moderate^HL70128 =Rash~Nausea =A EI ST =AL^Allergy^HL70436 CWE DT
    ST TS XPN CWE CWE =C^Confirmed^HL70438 XCN XON TS XCN TS XCN TS XCN TS CWE CWE CWE CWE`,
  IAR: 'CWE =MI^Mild^HL70128 CWE ST',
  DG1: `SI =I10 =I10^Hypertension^I10^38341003^High_blood_pressure^SCT^2024^2023^Raised_pressure ST TS
    =F CWE CWE =Y IS CWE NM NM ST =1 XCN =D =N TS EI =A EI CWE =Y CWE =Y`,
  DRG: 'CWE TS =Y IS CWE NM NM IS NM =N IS',
  PR1: 'SI IS CWE ST TS =P NM XCN IS NM XCN XCN CWE =1 CWE CWE IS CWE EI =A CWE CWE PL =N EI',
  GT1: 'SI CX XPN XPN XAD XTN XTN TS =F IS CWE ST DT DT NM XPN XAD XTN CX IS XON',
  IN1: `SI CWE CX XON XAD XPN XTN ST XON CX XON DT DT ST IS XPN CWE TS XAD IS IS ST =Y DT =Y DT IS ST
    TS XCN IS IS NM NM IS ST NM NM NM NM NM CWE =F XAD ST IS IS IS CX IS DT ST IS`,
  ACC: 'TS CWE ST CWE =N =N XCN ST ST =Y XAD',
  ORC: `=NW EI EI EI =IP =N TQ EIP TS XCN XCN XCN PL XTN TS CWE CWE CWE XCN CWE XON XAD XTN XAD CWE
    CWE TS =U =I^Inpatient^HL70482 CWE CWE DT CWE CWE`,
  TQ1: `SI =2^tablet&Tablet&L =Q6H&Every_six_hours&HL70335 =0800~2000 =6^h&&UCUM =5^d&&UCUM TS TS
    =S^Stat^HL70485 TX TX =S =30^min&&UCUM NM`,
  TQ2: 'SI =S EI EI EI =ES =* =10^min&&UCUM NM =C',
  OBR: `SI EI EI =24323-8^Metabolic_panel^LN^CMP^Chemistry^L^2.76^1^Blood_chemistry =S TS TS TS CQ XCN
    =L CWE ST TS SPS XCN XTN ST ST ST ST TS ST =CH =F PRL TQ XCN EIP =WALK CWE NDL NDL NDL NDL TS NM
    CWE CWE CWE =A =N CWE CWE CWE CWE CWE =F CWE EI EI CX EIP`,
  OBX: `SI =NM =2345-7^Glucose^LN^GLU^Sugar^L^2.76^1^Blood_sugar =1.2 =5.10 =mmol/L^millimole_per_litre^UCUM
    =3.9-5.5 =H~A NM =A =F TS ST TS CWE XCN CWE EI TS CWE EI CWE XON XAD XCN =SID CWE CWE =RSLT =SUP
    CWE CWE EIP`,
  NTE: 'SI =L TX =RE^Remark^HL70364 XCN TS TS TS CWE',
  SPM: `SI EIP EIP =119297000^Blood^SCT CWE CWE CWE CWE CWE CWE =P^Patient^HL70369 CQ NM ST CWE CWE DR
    TS TS =Y CWE CWE CWE CWE CQ NM CWE CWE CWE CX CX EI`,
  SAC: 'EI EI EI EI EI SPS TS CWE CWE EI NM CWE EI NM CWE NM NM NM NM NM NM NM NM UNIT CWE CWE CWE',
  IPC: 'EI EI EI EI =CT^Tomography^DCM CWE EI CWE ST',
  RXO: `DRUG =1 =2 UNIT CWE CWE CWE PL =G CWE NM UNIT =3 XCN XCN =Y =H1 NM UNIT CWE NM UNIT CQ CWE NM
    UNIT IS CWE ID EI CWE CWE XAD PL XAD XTN`,
  RXE: `TQ DRUG =5 =10 UNIT CWE CWE PL =G NM UNIT =2 XCN XCN ST NM NM TS CQ =Y CWE =H1 NM UNIT NM UNIT
    CWE NM UNIT =TR CWE TS NM UNIT CWE IS CWE ID NM CWE XAD PL XAD =M XTN`,
  RXR: '=PO^Oral^HL70162 =LA^Left_arm^HL70163 CWE CWE CWE CWE',
  RXC: '=B DRUG NM UNIT NM UNIT CWE NM UNIT NM UNIT',
  RXA: `=0 =1 TS TS DRUG NM UNIT CWE =00^New_record^NIP001 XCN PL =H1 NM UNIT ST TS CWE CWE CWE =CP =A
    TS NM UNIT CWE =M PL XAD EI`,
  RXD: `=1 DRUG TS NM UNIT CWE ST NM ST XCN =G CQ PL =Y CWE NM UNIT ST TS CWE CWE NM UNIT =TR CWE CWE
    CWE NM UNIT CWE XAD =M CWE XTN EI`,
  RXG: '=1 =1 TQ DRUG =5 =10 UNIT CWE CWE =G PL =Y CWE =H1 NM UNIT NM UNIT ST TS CWE CWE NM UNIT CWE =M',
  ODS: '=D CWE CWE ST',
  ODT: 'CWE CWE ST',
  RQD: 'SI CWE CWE CWE NM UNIT IS IS CWE DT',
  FT1: 'SI ST ST DR TS =CG CWE ST ST NM NM NM CWE CWE NM PL IS IS CWE XCN XCN NM EI XCN CWE CWE',
  CTI: 'EI CWE CWE',
  BLG: '=D =CH CX CWE',
  TXA: `SI =DS^Discharge_summary^HL70270 =TX TS XCN TS TS TS XCN XCN XCN EI EI EI EI ST =AU =U =AV =AC
    ST PPN XCN CWE ST`,
  SCH: `EI EI NM EI CWE CWE CWE CWE =30 =min TQ XCN XTN XAD PL XCN XTN XAD PL XCN XTN PL EI EI =Booked
    EI EI`,
  RGS: 'SI =A CWE',
  AIS: 'SI =A CWE TS NM =min =30 =min =No =Booked CWE CWE',
  AIG: 'SI =A CWE CWE CWE NM UNIT TS NM =min =30 =min =No =Booked',
  AIL: 'SI =A PL CWE CWE TS NM =min =30 =min =No =Booked',
  AIP: 'SI =A XCN CWE CWE TS NM =min =30 =min =No =Booked',
  PRB: `=AD TS CWE EI EI NM TS TS TS CWE CWE CWE =C^Confirmed^L =active^Active^L TS TS ST CWE CWE NM
    CWE CWE CWE ST =N CWE CWE CWE`,
  GOL: '=AD TS CWE EI EI NM TS TS CWE CWE CWE TS TS TS TQ CWE ST CWE TS CWE XPN',
}

const twoDigits = (number: number): string => String(number).padStart(2, '0')
/** A later field has a later time, so that each period ends after it starts. */
const timeOf = (field: number): string => `2024020108${twoDigits(field)}30+0100`
const AUTHORITY = 'Birchfield&2.16.840.1.113883.19.5&ISO'
const nested = (value: string): string => value.replaceAll('^', '&')

const coded = (tag: string): string =>
  `${tag}^Text ${tag}^L^alt${tag}^Other ${tag}^99X^1^2^Original ${tag}`
const entity = (tag: string): string => `${tag}^${AUTHORITY.replaceAll('&', '^')}`
const clinician = (tag: string): string =>
  `${tag}^Reyes${tag}^Ida^Mae^Jr^Dr^MD^Staff^${AUTHORITY}^L^7^M10^NPI^${AUTHORITY}`

/** Makes a value of each data type. `tag` names the field, so that the output shows its source. */
const VALUES: Readonly<Record<string, (tag: string, field: number) => string>> = {
  SI: () => '1',
  ID: (tag) => tag,
  IS: (tag) => tag,
  ST: (tag) => `Words ${tag}`,
  TX: (tag) => `First line ${tag}~Second line ${tag}`,
  NM: (_, field) => String(field + 10),
  DT: () => '20240201',
  TS: (_, field) => timeOf(field),
  DR: (_, field) => `${timeOf(field)}^${timeOf(field + 1)}`,
  CQ: (_, field) => `${field}^mg&milligram&UCUM`,
  CWE: coded,
  UNIT: () => 'mg^milligram^UCUM^C28253^Milligram^NCIT',
  DRUG: (tag) => `11289^Warfarin^RXNORM^${tag}^Coumadin^L^1^2^Warfarin sodium`,
  HD: entity,
  EI: entity,
  EIP: (tag) => `${nested(entity(`P${tag}`))}^${nested(entity(`F${tag}`))}`,
  CX: (tag) => `${tag}^7^M10^${AUTHORITY}^PI^${AUTHORITY}^20200101^20300101`,
  DLD: (tag) => `${tag}^${timeOf(0)}`,
  PL: (tag) => `Ward${tag}^12^B^${AUTHORITY}^O^N^East^3^Place ${tag}^${tag}^${AUTHORITY}`,
  PRL: (tag) => `${nested(coded(tag))}^1^Parent ${tag}`,
  SPS: (tag) => ['a', 'b', 'c', 'd', 'e', 'f'].map((part) => nested(coded(tag + part))).join('^'),
  NDL: (tag) => `${tag}&Okafor&Ben&Li&Jr&Dr&MD^${timeOf(0)}^${timeOf(1)}^Ward^12^B^${AUTHORITY}`,
  PPN: (tag, field) => `${clinician(tag)}^${timeOf(field)}`,
  TQ: (tag) =>
    `2&tablet^Q8H&0600,1400,2200^D7^${timeOf(0)}^${timeOf(59)}^R^If ${tag}^Text ${tag}^S^^M30^21`,
  XCN: (tag) => `${clinician(tag)}~${clinician(`${tag}b`)}`,
  XPN: (tag) => `Aldous${tag}^Nora^Jo^II^Ms^PhD^L^A^^^G^20000101^20300101^RN`,
  XON: (tag) => `Clinic ${tag}^L^41^7^M10^${AUTHORITY}^XX^${AUTHORITY}^A^${tag}`,
  XAD: (tag) => `1 ${tag} Road^Flat 2^Birch^MA^01234^USA^H^North^25^9^A^^20000101^20300101`,
  XTN: (tag, field) => `^PRN^PH^${tag}@example.org^1^555^01${twoDigits(field)}^9^Call ${tag}`,
}

/** Says whether the part with this name is sent. */
export type IsSent = (part: string) => boolean

/** The name of a segment, alone or with the values that some fields must have. */
export type SegmentPlan = string | readonly [string, Readonly<Record<number, string>>]

/** Fills the fields that `isSent` chooses, and those that the plan gives. */
export function fillSegment(plan: SegmentPlan, isSent: IsSent): string {
  const [name, given] = typeof plan === 'string' ? [plan, {}] : plan
  const values = FIELDS[name]!.split(/\s+/).map((type, at) => {
    const field = at + 1
    const tag = `${name}f${field}`
    if (field in given) return given[field]
    if (!isSent(tag)) return ''
    return type.startsWith('=') ? type.slice(1).replaceAll('_', ' ') : VALUES[type]!(tag, field)
  })
  return [name, ...values].join('|')
}
