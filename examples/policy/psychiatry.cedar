// Only psychiatrists read restricted records. Try it with:
//   stele policy test examples/policy/psychiatry.cedar examples/policy/psychiatry.cases.yaml

// stele:implicit deny
// stele:attribute employment = staff, locum, student

@id("treatment")
permit (principal, action, resource)
when { context.purpose in Purpose::"TREAT" }
when { principal.role in [Role::"physician", Role::"nurse", Role::"pharmacist"] }
when { principal.licence == Licence::"active" };

@id("patient-request")
permit (principal, action, resource)
when { context.purpose in Purpose::"PATRQT" }
when { principal.role in [Role::"physician", Role::"nurse", Role::"pharmacist", Role::"clerk"] };

@id("research")
permit (principal, action, resource)
when { context.purpose in [Purpose::"HRESCH", Purpose::"PUBHLTH"] }
when { principal.role == Role::"researcher" };

// Other specialists may still write restricted records.
@id("restricted-only-for-psychiatrists")
forbid (principal, action, resource)
when { resource.level in [Level::"R", Level::"V"] }
unless { action in [Action::"write", Action::"append"] }
unless { principal.role == Role::"physician" && principal.specialty == Specialty::"psychiatry" };

@id("students-stay-in-house")
forbid (principal, action, resource)
when { principal.employment == Employment::"student" }
when { principal.institution != resource.custodian };

// A voted policy replaces the default in full, so it repeats the default's three forbid rules.
@id("lapsed-licence")
forbid (principal, action, resource)
when { principal.licence == Licence::"lapsed" };

@id("no-search-by-clerks")
forbid (principal, action == Action::"search", resource)
when { principal.role == Role::"clerk" };

@id("identifier-search-only-for-treatment")
forbid (principal, action == Action::"search", resource)
when { context.field == Field::"identifier" }
unless { context.purpose in Purpose::"TREAT" };
