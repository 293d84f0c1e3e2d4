import type * as en from '../apps.ts'

export const text: typeof en.text = {
  title: 'Conectar una aplicación',
  question: (app) => `¿Conectar ${app}?`,
  lead: (place, address) =>
    `${place} ha registrado esta aplicación. Al responder, volverá a ${address}.`,
  noAccount: (place) =>
    `Necesita una cuenta de paciente o de profesional en ${place}. Vuelva a la aplicación y elija su hospital.`,
  ended: 'Esta solicitud terminó o es para otra persona. Empiece de nuevo en la aplicación.',
  asks: 'Pide leer',
  asksHint: 'Desmarque lo que no deba recibir.',
  asksAll: 'Pide leer todos los tipos de registro. Usted puede darle menos.',
  onlyReads: 'No puede añadir ni cambiar ningún registro.',
  asksToWrite: 'Pide escribir',
  writesHint: (place) =>
    `Lo que añada irá a sus registros en ${place}, con la marca «Aportado por el paciente». No se avisa al personal, así que llame si es urgente. Solo puede cambiar o retirar lo que ella añadió. Desmarque lo que no deba hacer.`,
  verbs: { c: 'añadir', u: 'cambiar', d: 'retirar' },
  written: {
    MedicationRequest: 'recetas',
    Observation: 'mediciones y resultados de pruebas',
    QuestionnaireResponse: 'respuestas a cuestionarios',
  },
  everything: 'Todos los tipos de registro',
  only: (kind, codes) => `${kind}: solo ${codes}`,
  codes: {
    laboratory: 'análisis de laboratorio',
    'vital-signs': 'signos vitales',
    'social-history': 'hábitos y estilo de vida',
    survey: 'cuestionarios',
    sdoh: 'condiciones de vida',
    'problem-list-item': 'la lista de problemas',
    'encounter-diagnosis': 'diagnósticos de las visitas',
    'health-concern': 'preocupaciones de salud',
    'clinical-note': 'notas clínicas',
  },
  identity:
    'Elija lo que elija, la aplicación puede conocer sus datos personales, como su nombre y dirección.',
  hospitals: '¿De qué hospitales?',
  several: (place) =>
    `${place} y la aplicación sabrán que todos los registros que elija son suyos. Otros hospitales también podrían deducirlo.`,
  noHospital: 'Elija al menos un hospital.',
  offline: 'También puede hacerlo cuando no la estoy usando',
  decrypts: (place, app) =>
    `Un equipo de ${place} abre estos registros para ${app}. Ambos pueden verlos, y la aplicación puede guardar una copia.`,
  canStop:
    'Puede detenerla en Compartir y ver lo que lee en Actividad. Estas opciones sustituyen a las que eligió antes para esta aplicación. Sus prohibiciones siguen vigentes.',
  maybeSaved: 'Puede que su permiso ya esté guardado. Inténtelo de nuevo o retírelo en Compartir.',
  allow: 'Permitir',
  deny: 'No permitir',
}
