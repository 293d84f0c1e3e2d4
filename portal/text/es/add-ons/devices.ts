import type * as en from '../../add-ons/devices.ts'
import { counted } from '../common.ts'

const readings = (count: number): string => counted(count, 'medición', 'mediciones')

export const measures: typeof en.measures = {
  'heart-rate': ['Pulso', 'latidos por minuto'],
  'resting-heart-rate': ['Pulso en reposo', 'latidos por minuto'],
  'heart-rate-variability': ['Variabilidad del pulso', 'ms'],
  'respiratory-rate': ['Respiración', 'respiraciones por minuto'],
  'oxygen-saturation': ['Oxígeno en sangre', '%'],
  'systolic-pressure': ['Presión arterial (número de arriba)', 'mmHg'],
  'diastolic-pressure': ['Presión arterial (número de abajo)', 'mmHg'],
  'body-temperature': ['Temperatura', '°C'],
  'body-mass': ['Peso', 'kg'],
  'body-height': ['Estatura', 'cm'],
  'body-mass-index': ['Índice de masa corporal', 'kg/m²'],
  'body-fat': ['Grasa corporal', '%'],
  'blood-glucose': ['Azúcar en sangre', 'mg/dL'],
  'interstitial-glucose': ['Azúcar (sensor en la piel)', 'mg/dL'],
  steps: ['Pasos', 'pasos'],
  distance: ['Distancia a pie', 'metros'],
  energy: ['Energía gastada', 'kcal'],
  'active-energy': ['Energía gastada al moverse', 'kcal'],
  'sleep-duration': ['Tiempo de sueño', 'minutos'],
  'time-in-bed': ['Tiempo en cama', 'minutos'],
}

export const text: typeof en.text = {
  title: 'Aparatos',
  lead: 'Agregue a su expediente las mediciones de un reloj, una báscula u otro aparato.',
  hospital: 'Hospital',
  yours: 'Sus aparatos',
  none: 'Aún no tiene aparatos',
  noneHint: 'Un aparato solo puede enviar mediciones si usted lo agrega aquí.',
  states: { active: 'Activo', stopped: 'Detenido', stolen: 'Robado' },
  noData: 'Aún no hay mediciones',
  lastData: (when) => `Último envío: ${when}`,
  stolenSince: (when) => `Perdido desde: ${when}`,
  waiting: (count) =>
    `Su hospital tiene ${readings(count)} que agregará a su expediente en un plazo de 12 horas.`,
  flush: 'Agregar ahora',
  flushed: 'Listo. Las mediciones están en su expediente.',
  stop: 'Detener',
  stopNamed: (name) => `Detener ${name}`,
  stopped: (name) => `Listo. ${name} ya no puede agregar mediciones.`,
  start: 'Reactivar',
  startNamed: (name) => `Reactivar: ${name}`,
  started: (name) => `Listo. ${name} ya puede agregar mediciones.`,

  add: {
    title: 'Agregar un aparato',
    lead: 'El aparato podrá agregar mediciones a su expediente, pero no leerlo. Puede detenerlo cuando quiera.',
    label: '¿Qué nombre le pone?',
    labelHint: 'Por ejemplo: Mi reloj',
    key: 'Código del aparato',
    keyHint: 'Cópielo de la aplicación de su aparato y péguelo aquí.',
    badKey: 'Este no es un código de aparato. Debe tener 64 letras y números. Cópielo entero.',
    taken: 'Otra persona agregó este aparato. Restablézcalo para obtener un código nuevo.',
    stolen: 'Usted avisó del robo de este aparato. Restablézcalo para obtener un código nuevo.',
    tooMany: 'No puede agregar más aparatos.',
    submit: 'Agregar este aparato',
  },

  stolen: {
    open: 'Perdido o robado',
    openNamed: (name) => `Perdido o robado: ${name}`,
    title: (name) => `¿Avisar de la pérdida o el robo de ${name}?`,
    lead: 'No podrá volver a agregar mediciones. Esto no se puede deshacer.',
    since: '¿Cuál fue el último día que lo tuvo?',
    sinceHint: 'Marcaremos todo lo que envió desde ese día y no lo pondremos en sus gráficos.',
    badDay: 'Elija hoy o un día anterior.',
    submit: 'Avisar',
    done: (name) => `Listo. Se bloqueó ${name} y se marcaron las mediciones posteriores.`,
  },

  charts: {
    title: 'Sus mediciones',
    period: 'Mostrar',
    periods: [
      { value: 7, label: 'La última semana con mediciones' },
      { value: 30, label: 'El último mes con mediciones' },
      { value: 365, label: 'El último año con mediciones' },
    ],
    none: 'Aún no hay mediciones en su expediente.',
    tooMany: 'Hay demasiadas mediciones para mostrar. Elija un tiempo más corto.',
    daily: (unit) => `Total de cada día, en ${unit}`,
    single: (unit) => `En ${unit}`,
    apart: 'Cada línea viene de un aparato o una aplicación diferente. No las sumamos.',
    suspect: (count) => `Dejamos fuera ${readings(count)} de un aparato robado.`,
    otherDevice: 'Un aparato',
    numbered: (name, number) => `${name} (${number})`,
    reason: 'Para ver las mediciones de mis aparatos',
  },

  rules: {
    title: 'Alertas',
    lead: 'Avise a quien le atiende cuando una medición sea muy alta o muy baja.',
    warning:
      'Puede que no vean la alerta de inmediato. Si se siente muy mal, llame para pedir ayuda.',
    noCarers:
      'Para crear una alerta, primero comparta sus mediciones con un profesional médico o de enfermería.',
    open: 'Agregar una alerta',
    measure: '¿Qué medición?',
    side: 'Enviar una alerta cuando sea',
    above: 'Mayor que',
    below: 'Menor que',
    value: (unit) => `Este número (${unit})`,
    badValue: (min, max) =>
      `Escriba un número de ${min} a ${max}, sin separar los miles y con dos decimales como máximo.`,
    carer: '¿A quién avisamos?',
    someone: 'Alguien con quien comparte',
    submit: 'Guardar la alerta',
    saved: 'Listo. La alerta está activada.',
    tells: (name) => `Avisamos a ${name}.`,
    noConsent: (name) => `No avisamos a ${name}, porque ya no comparte con esa persona.`,
    remove: 'Quitar',
    removeNamed: (rule) => `Quitar: ${rule}`,
    removed: 'Listo. La alerta está desactivada.',
    limit: (isAbove, value) => `${isAbove ? 'más' : 'menos'} de ${value}`,
  },

  alerts: {
    title: 'Alertas de aparatos',
    lead: 'Alertas de los últimos 30 días de sus pacientes. Las nuevas aparecen mientras esta página esté abierta.',
    nobody: 'Ningún paciente le envía alertas',
    nobodyHint: 'Un paciente que comparte mediciones con usted puede elegirle en Aparatos.',
    none: 'No hay alertas.',
    unnamed: 'Un paciente que no dio su nombre',
    unreachable: (names) => `Faltan las alertas de ${names}: no hubo respuesta.`,
    ended: 'Este paciente ya no comparte mediciones con usted.',
    suspect: 'Aparato con aviso de robo',
    reason: 'Seguimiento de las alertas que creó el paciente',
  },
}

export const proofText: typeof en.proofText = {
  title: 'Compare la clave del dispositivo',
  compare:
    'Cada medición se firmó con la clave que aparece debajo. Cualquiera puede crear una clave, ' +
    'así que acepte una medición solo si una fuente de confianza le da la misma clave.',
  limits: 'El comprobante no demuestra quién usaba el dispositivo ni si se reportó como robado.',
  from: 'Desde',
  to: 'Hasta',
  key: 'Clave',
}
