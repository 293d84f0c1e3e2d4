/** The standard words of the Core Business Vocabulary (CBV) 2.0, and the URIs that they stand for. */

export type Vocabulary = { readonly base: string; readonly words: ReadonlySet<string> }

export const STANDARD_CONTEXT = 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'

/** The namespace of `ignoreFields`, with which a repository lists the fields that it has added. */
export const REPOSITORY = 'https://repository-x.example.com/'

const CBV = 'https://ref.gs1.org/cbv/'
const GS1 = 'https://gs1.org/voc/'

const vocabulary = (base: string, words: string): Vocabulary => ({
  base,
  words: new Set(words.split(/\s+/)),
})

export const VOCABULARIES = {
  bizStep: vocabulary(
    `${CBV}BizStep-`,
    `accepting arriving assembling collecting commissioning consigning creating_class_instance
    cycle_counting decommissioning departing destroying disassembling dispensing encoding
    entering_exiting holding inspecting installing killing loading other packing picking
    receiving removing repackaging repairing replacing reserving retail_selling sampling
    sensor_reporting shipping staging_outbound stock_taking stocking storing transporting
    unloading unpacking void_shipping`,
  ),
  disposition: vocabulary(
    `${CBV}Disp-`,
    `active available completeness_inferred completeness_verified conformant container_closed
    container_open damaged destroyed dispensed disposed encoded expired in_progress in_transit
    inactive mismatch_class mismatch_instance mismatch_quantity needs_replacement
    no_pedigree_match non_conformant non_sellable_other partially_dispensed recalled reserved
    retail_sold returned sellable_accessible sellable_not_accessible stolen unavailable unknown`,
  ),
  transaction: vocabulary(
    `${CBV}BTT-`,
    `bol cert desadv inv pedigree po poc prodorder recadv rma testprd testres upevt`,
  ),
  party: vocabulary(`${CBV}SDT-`, `location owning_party possessing_party`),
  component: vocabulary(
    `${CBV}Comp-`,
    `altitude axial_distance azimuth easting elevation_angle height latitude longitude northing
    polar_angle spherical_radius x y z`,
  ),
  alert: vocabulary(GS1, `ALARM_CONDITION ERROR_CONDITION`),
  measurement: vocabulary(
    GS1,
    `AbsoluteHumidity AbsorbedDose AbsorbedDoseRate Acceleration Altitude AmountOfSubstance
    AmountOfSubstancePerUnitVolume Angle AngularAcceleration AngularMomentum AngularVelocity
    Area Capacitance Conductance Conductivity Count Density Dimensionless DoseEquivalent
    DoseEquivalentRate DynamicViscosity ElectricCharge ElectricCurrent ElectricCurrentDensity
    ElectricFieldStrength Energy Exposure Force Frequency Illuminance Inductance Irradiance
    KinematicViscosity Length LinearMomentum Luminance LuminousFlux LuminousIntensity
    MagneticFlux MagneticFluxDensity MagneticVectorPotential Mass MassConcentration MassFlowRate
    MassPerAreaTime MemoryCapacity MolalityOfSolute MolarEnergy MolarMass MolarVolume Power
    Pressure RadiantFlux RadiantIntensity Radioactivity RelativeHumidity Resistance Resistivity
    SolidAngle SpecificVolume Speed SurfaceDensity SurfaceTension Temperature Time Torque
    Voltage Volume VolumeFlowRate VolumeFraction VolumetricFlux Wavenumber`,
  ),
}

const URN_NAMES = { bizstep: 'BizStep', disp: 'Disp', btt: 'BTT', sdt: 'SDT', er: 'ER' }

/** Replaces the URNs of CBV 1.2 with the URIs of CBV 2.0. */
export const withWebUris = (text: string): string =>
  text.replaceAll(
    /urn:epcglobal:cbv:(bizstep|disp|btt|sdt|er):/g,
    (_, name: keyof typeof URN_NAMES) => `${CBV}${URN_NAMES[name]}-`,
  )

/** The bare word for a URN, URI or compact URI of the vocabulary. Other text stays as it is. */
export function bareWord({ base }: Vocabulary, text: string): string {
  const uri = withWebUris(text).replace(/^cbv:/, CBV).replace(/^gs1:/, GS1)
  return uri.startsWith(base) ? uri.slice(base.length) : text
}
