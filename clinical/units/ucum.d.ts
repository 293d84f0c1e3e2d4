declare module '@lhncbc/ucum-lhc' {
  interface Utils {
    convertUnitTo(from: string, value: number, to: string): { toVal: number | null; msg: string[] }
  }
  const ucum: { UcumLhcUtils: { getInstance(): Utils } }
  export default ucum
}
