---
title: Nebula HA
changelog_filename_template: ../CHANGELOG.rst
changelog_filename_version_depth: 0
changelog_nice_yaml: true
changes_file: changelog.yaml
changes_format: combined
mention_ancestor: true
keep_fragments: false
new_plugins_after_name: removed_features
notesdir: fragments
output_formats:
  - rst
prelude_section_name: release_summary
prelude_section_title: Release Summary
sanitize_changelog: true
trivial_section_name: trivial
use_fqcn: true
use_semantic_versioning: true
vcs: auto
# What an operator must know or do comes first.
sections:
  - [security_fixes, Security Fixes]
  - [breaking_changes, Breaking Changes / Porting Guide]
  - [removed_features, Removed Features (previously deprecated)]
  - [deprecated_features, Deprecated Features]
  - [major_changes, Major Changes]
  - [minor_changes, Minor Changes]
  - [bugfixes, Bugfixes]
  - [known_issues, Known Issues]
