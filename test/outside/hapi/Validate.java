// Validates FHIR R4 resources with HAPI, offline. Each line of input is a JSON object that maps
// names to the text of resources. Each line of output maps the same names to lists of errors.
// The argument is a folder with more profiles.
import ca.uhn.fhir.context.FhirContext;
import ca.uhn.fhir.context.support.DefaultProfileValidationSupport;
import ca.uhn.fhir.validation.FhirValidator;
import ca.uhn.fhir.validation.ResultSeverityEnum;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.hl7.fhir.common.hapi.validation.support.CommonCodeSystemsTerminologyService;
import org.hl7.fhir.common.hapi.validation.support.InMemoryTerminologyServerValidationSupport;
import org.hl7.fhir.common.hapi.validation.support.PrePopulatedValidationSupport;
import org.hl7.fhir.common.hapi.validation.support.SnapshotGeneratingValidationSupport;
import org.hl7.fhir.common.hapi.validation.support.ValidationSupportChain;
import org.hl7.fhir.common.hapi.validation.validator.FhirInstanceValidator;

public class Validate {
  public static void main(String[] args) throws Exception {
    // Whatever a library prints must stay out of the answers.
    PrintStream answers = System.out;
    System.setOut(System.err);
    FhirContext context = FhirContext.forR4();
    PrePopulatedValidationSupport profiles = new PrePopulatedValidationSupport(context);
    try (var files = Files.newDirectoryStream(Path.of(args[0]), "{StructureDefinition,ValueSet}-*-uv-ips.json")) {
      for (Path file : files) {
        // HAPI does not find its own definitions under a URL with a version.
        String text = Files.readString(file).replaceAll("\\|\\d+\\.\\d+\\.\\d+\"", "\"");
        profiles.addResource(context.newJsonParser().parseResource(text));
      }
    }
    FhirInstanceValidator module = new FhirInstanceValidator(new ValidationSupportChain(
        new DefaultProfileValidationSupport(context),
        profiles,
        new InMemoryTerminologyServerValidationSupport(context),
        new CommonCodeSystemsTerminologyService(context),
        new SnapshotGeneratingValidationSupport(context)));
    module.setErrorForUnknownProfiles(false);
    FhirValidator validator = context.newValidator().registerValidatorModule(module);

    ObjectMapper json = new ObjectMapper();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      Map<String, String> resources = json.readValue(line, new TypeReference<>() {});
      Map<String, List<String>> errors = new LinkedHashMap<>();
      resources.forEach((name, text) -> errors.put(name, errorsOf(validator, text)));
      answers.write(json.writeValueAsBytes(errors));
      answers.println();
      answers.flush();
    }
    System.exit(0);
  }

  static List<String> errorsOf(FhirValidator validator, String text) {
    try {
      return validator.validateWithResult(text).getMessages().stream()
          .filter(message -> message.getSeverity().ordinal() >= ResultSeverityEnum.ERROR.ordinal())
          .map(message -> message.getLocationString() + ": " + message.getMessage())
          .toList();
    } catch (RuntimeException error) {
      return List.of("HAPI could not read the resource: " + error);
    }
  }
}
