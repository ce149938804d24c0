
using namespace System.Management.Automation
using namespace System.Management.Automation.Language

Register-ArgumentCompleter -Native -CommandName 'provender' -ScriptBlock {
    param($wordToComplete, $commandAst, $cursorPosition)

    $commandElements = $commandAst.CommandElements
    $command = @(
        'provender'
        for ($i = 1; $i -lt $commandElements.Count; $i++) {
            $element = $commandElements[$i]
            if ($element -isnot [StringConstantExpressionAst] -or
                $element.StringConstantType -ne [StringConstantType]::BareWord -or
                $element.Value.StartsWith('-') -or
                $element.Value -eq $wordToComplete) {
                break
        }
        $element.Value
    }) -join ';'

    $completions = @(switch ($command) {
        'provender' {
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('-V', '-V ', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('--version', '--version', [CompletionResultType]::ParameterName, 'Print version')
            [CompletionResult]::new('install', 'install', [CompletionResultType]::ParameterValue, 'Install providers and modules, as `terraform init` does')
            [CompletionResult]::new('lock', 'lock', [CompletionResultType]::ParameterValue, 'Lock providers, for several platforms at once, and modules')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Verify lock files and installed packages')
            [CompletionResult]::new('mirror', 'mirror', [CompletionResultType]::ParameterValue, 'Add providers and modules to a mirror')
            [CompletionResult]::new('login', 'login', [CompletionResultType]::ParameterValue, 'Log in to a registry, also for `terraform` and `tofu`')
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Check the lock files of a pull request')
            [CompletionResult]::new('upgrade', 'upgrade', [CompletionResultType]::ParameterValue, 'Upgrade the versions in the configuration, and lock them')
            [CompletionResult]::new('exec', 'exec', [CompletionResultType]::ParameterValue, 'Run a command whose `terraform init` uses `provender`')
            [CompletionResult]::new('outdated', 'outdated', [CompletionResultType]::ParameterValue, 'Show which providers and modules have newer versions')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Show which locked packages differ between git revisions')
            [CompletionResult]::new('tree', 'tree', [CompletionResultType]::ParameterValue, 'Show the modules and providers of a root module as a tree')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List locked and installed packages, or print an SBOM')
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Serve a mirror to unmodified `terraform`, `tofu` and `git`')
            [CompletionResult]::new('publish', 'publish', [CompletionResultType]::ParameterValue, 'Publish your own module or provider')
            [CompletionResult]::new('logout', 'logout', [CompletionResultType]::ParameterValue, 'Remove the stored token of a host')
            [CompletionResult]::new('auth', 'auth', [CompletionResultType]::ParameterValue, 'Manage credentials: `status`, `token`, `install-helper`')
            [CompletionResult]::new('versions', 'versions', [CompletionResultType]::ParameterValue, 'List the available versions of a provider, module or repository')
            [CompletionResult]::new('explain', 'explain', [CompletionResultType]::ParameterValue, 'Show where a provider would be downloaded from, and why')
            [CompletionResult]::new('cache', 'cache', [CompletionResultType]::ParameterValue, 'Manage the cache: `info`, `dir`, `verify`, `gc`, `clean`')
            [CompletionResult]::new('completions', 'completions', [CompletionResultType]::ParameterValue, 'Print the completion script for a shell')
            [CompletionResult]::new('man', 'man', [CompletionResultType]::ParameterValue, 'Print the manual page, or write all pages into a directory')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'provender;install' {
            [CompletionResult]::new('--dir', '--dir', [CompletionResultType]::ParameterName, 'Target directory; required with addresses')
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platform to install, e.g. `linux_amd64` [default: the current one]')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Use the root module in DIR, or if it is none, all below it; repeatable')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--link-mode', '--link-mode', [CompletionResultType]::ParameterName, 'How to install providers from the cache (or `PROVENDER_LINK_MODE`) [default: auto]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--upgrade', '--upgrade', [CompletionResultType]::ParameterName, 'Select the newest versions that the constraints allow, instead of the locked ones')
            [CompletionResult]::new('--locked', '--locked', [CompletionResultType]::ParameterName, 'Install only what is locked, or fail (exit code 11); write no lock file')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Like `--dry-run`, but exit with 11 if anything would change')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--no-recursive', '--no-recursive', [CompletionResultType]::ParameterName, 'Use only the root module in `--chdir`, even if the project file has `recursive = true`')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--providers-only', '--providers-only', [CompletionResultType]::ParameterName, 'Install only providers, using the modules that are already installed')
            [CompletionResult]::new('--modules-only', '--modules-only', [CompletionResultType]::ParameterName, 'Install only modules, leaving providers and their lock file alone')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'List the packages to download and install')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;lock' {
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: those of the project file, or else the current one]')
            [CompletionResult]::new('--test-directory', '--test-directory', [CompletionResultType]::ParameterName, 'Directory with the tests of each root module, like `-test-directory` of `init` [default: `tests`]')
            [CompletionResult]::new('--oci-mirror', '--oci-mirror', [CompletionResultType]::ParameterName, 'The `-oci-mirror` of `providers lock`')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Use the root module in DIR, or if it is none, all below it; repeatable')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--upgrade', '--upgrade', [CompletionResultType]::ParameterName, 'Select the newest versions that the constraints allow, instead of the locked ones')
            [CompletionResult]::new('--allow-downgrade', '--allow-downgrade', [CompletionResultType]::ParameterName, 'Let a provider or a module go back to an older version, if no other is allowed and available')
            [CompletionResult]::new('--prune', '--prune', [CompletionResultType]::ParameterName, 'Remove unused providers, even if a backend''s state or another workspace may need them')
            [CompletionResult]::new('--like-tool', '--like-tool', [CompletionResultType]::ParameterName, 'Set for `providers lock`, which follows the rules of the tools'' command')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would change, and change nothing')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--no-recursive', '--no-recursive', [CompletionResultType]::ParameterName, 'Use only the root module in `--chdir`, even if the project file has `recursive = true`')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--providers-only', '--providers-only', [CompletionResultType]::ParameterName, 'Lock only providers, using the modules that are already installed')
            [CompletionResult]::new('--modules-only', '--modules-only', [CompletionResultType]::ParameterName, 'Lock only modules, leaving the providers'' lock file alone')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Write nothing, and exit with 11 if a lock file is out of date')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;verify' {
            [CompletionResult]::new('--lock', '--lock', [CompletionResultType]::ParameterName, 'With `--registry`, verify this lock file instead of a root module''s; takes several files')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Use the root module in DIR, or if it is none, all below it; repeatable')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platforms, e.g. `linux_amd64,darwin_arm64`; repeatable [default: the current one, or for `--registry` those of the project file]')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--link-mode', '--link-mode', [CompletionResultType]::ParameterName, 'How to install providers from the cache (or `PROVENDER_LINK_MODE`) [default: auto]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--registry', '--registry', [CompletionResultType]::ParameterName, 'Check that every locked hash belongs to a published package; use this for pull requests')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--no-recursive', '--no-recursive', [CompletionResultType]::ParameterName, 'Use only the root module in `--chdir`, even if the project file has `recursive = true`')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--fix', '--fix', [CompletionResultType]::ParameterName, 'Repair problems if possible, then verify again; lock files are never changed')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror' {
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'Mirror to add to: a directory, created if it does not exist, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror` in the project file]')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Mirror to add to: a directory, created if it does not exist, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror` in the project file]')
            [CompletionResult]::new('--keys', '--keys', [CompletionResultType]::ParameterName, 'File with the signing keys of providers; new providers are added')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Mirror the dependencies of these root modules, at their locked versions')
            [CompletionResult]::new('--lock', '--lock', [CompletionResultType]::ParameterName, 'Mirror exactly the providers in these lock files, but no modules')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'With `--recursive`, skip directories that match GLOB; repeatable')
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable [default: those of the project file, or else those that the mirror already has, or else the current one]')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--latest', '--latest', [CompletionResultType]::ParameterName, 'Mirror the N newest matching versions, in addition to the locked ones [default: 1]')
            [CompletionResult]::new('--from', '--from', [CompletionResultType]::ParameterName, 'Take provider packages from this mirror instead of their registries')
            [CompletionResult]::new('--lock-file', '--lock-file', [CompletionResultType]::ParameterName, 'Set for `providers mirror`: whether lock files must match, or are ignored')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--require-signature', '--require-signature', [CompletionResultType]::ParameterName, 'Refuse packages that have only checksums and no signature')
            [CompletionResult]::new('--accept-new-keys', '--accept-new-keys', [CompletionResultType]::ParameterName, 'Accept packages signed by a key that has not signed the provider before')
            [CompletionResult]::new('--replace', '--replace', [CompletionResultType]::ParameterName, 'Accept releases and tags that differ from those in the mirror')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would change, and change nothing')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Like `--dry-run`, but exit with 11 if anything would change')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Mirror the dependencies of the project file and all root modules')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Mirror the dependencies of the project file and all root modules')
            [CompletionResult]::new('--providers-only', '--providers-only', [CompletionResultType]::ParameterName, 'Mirror no modules of root modules, only the providers they require')
            [CompletionResult]::new('--all-versions', '--all-versions', [CompletionResultType]::ParameterName, 'Mirror every matching version')
            [CompletionResult]::new('--include-prereleases', '--include-prereleases', [CompletionResultType]::ParameterName, 'Let version constraints match prereleases')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the providers and modules in a mirror')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Verify a mirror, or check that it has the locked packages')
            [CompletionResult]::new('prune', 'prune', [CompletionResultType]::ParameterValue, 'Remove unused versions from a mirror')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete a published version, or the files of a denied package')
            [CompletionResult]::new('copy', 'copy', [CompletionResultType]::ParameterValue, 'Copy everything from one mirror to another')
            [CompletionResult]::new('export', 'export', [CompletionResultType]::ParameterValue, 'Write a mirror into one file, to cross an air gap')
            [CompletionResult]::new('import', 'import', [CompletionResultType]::ParameterValue, 'Verify an exported file, and add its contents to a mirror')
            [CompletionResult]::new('receipt', 'receipt', [CompletionResultType]::ParameterValue, 'List a mirror''s packages in a file, for `export --since`')
            [CompletionResult]::new('settings', 'settings', [CompletionResultType]::ParameterValue, 'Print the settings for clients of a mirror on a web server')
            break
        }
        'provender;mirror;list' {
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Same as LOCATION')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror;verify' {
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Same as LOCATION')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--keys', '--keys', [CompletionResultType]::ParameterName, 'File that lists the signing keys of providers, written by `provender mirror --keys FILE`')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Check that the mirror has the dependencies of these root modules')
            [CompletionResult]::new('--lock', '--lock', [CompletionResultType]::ParameterName, 'Check that the mirror has the providers in these lock files')
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable [default: those of the project file, or else those that the mirror already has, or else the current one]')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'With `--recursive`, skip directories that match GLOB; repeatable')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--require-signature', '--require-signature', [CompletionResultType]::ParameterName, 'Report packages that have no verified signature')
            [CompletionResult]::new('--fix', '--fix', [CompletionResultType]::ParameterName, 'Repair problems if possible, then verify again')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Check for the dependencies of the project file and all root modules')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Check for the dependencies of the project file and all root modules')
            [CompletionResult]::new('--providers-only', '--providers-only', [CompletionResultType]::ParameterName, 'Do not require modules')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror;prune' {
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Same as LOCATION')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'With `--recursive`, skip directories that match GLOB; repeatable')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--unused-for', '--unused-for', [CompletionResultType]::ParameterName, 'Keep versions mirrored or served within this period [default: 90d]')
            [CompletionResult]::new('--grace', '--grace', [CompletionResultType]::ParameterName, 'How long to keep the files of a version that is no longer listed')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Keep the dependencies of these root modules')
            [CompletionResult]::new('--lock', '--lock', [CompletionResultType]::ParameterName, 'Keep the providers in these lock files')
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platforms, e.g. `linux_amd64,darwin_arm64`, or `all` for every published one; repeatable [default: those of the project file, or else those that the mirror already has, or else the current one]')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--include-adopted', '--include-adopted', [CompletionResultType]::ParameterName, 'Also remove unused versions that another program has added')
            [CompletionResult]::new('-y', '-y', [CompletionResultType]::ParameterName, 'Remove without asking; required without a terminal')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Remove without asking; required without a terminal')
            [CompletionResult]::new('--allow-empty', '--allow-empty', [CompletionResultType]::ParameterName, 'Continue even if nothing would remain in the mirror')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would change, and change nothing')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Like `--dry-run`, but exit with 11 if anything would change')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Keep the dependencies of all root modules here and below [default: if there is a project file]')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Keep the dependencies of all root modules here and below [default: if there is a project file]')
            [CompletionResult]::new('--providers-only', '--providers-only', [CompletionResultType]::ParameterName, 'Remove only providers, and keep all modules')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror;delete' {
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('-y', '-y', [CompletionResultType]::ParameterName, 'Delete without asking; required without a terminal')
            [CompletionResult]::new('--yes', '--yes', [CompletionResultType]::ParameterName, 'Delete without asking; required without a terminal')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Check that the package is published or denied, and delete nothing')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror;copy' {
            [CompletionResult]::new('--from', '--from', [CompletionResultType]::ParameterName, 'Mirror to copy: a directory, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX`')
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'Mirror to add to: a directory, created if it does not exist, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror` in the project file]')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Mirror to add to: a directory, created if it does not exist, a bucket such as `s3://BUCKET/PREFIX`, or `oci://REGISTRY/PREFIX` [default: `PROVENDER_MIRROR`, or `mirror` in the project file]')
            [CompletionResult]::new('--keys', '--keys', [CompletionResultType]::ParameterName, 'File with the signing keys of providers; new providers are added')
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Copy only these platforms, e.g. `linux_amd64,darwin_arm64`; repeatable')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--require-signature', '--require-signature', [CompletionResultType]::ParameterName, 'Refuse packages that have only checksums and no signature')
            [CompletionResult]::new('--accept-new-keys', '--accept-new-keys', [CompletionResultType]::ParameterName, 'Accept packages signed by a key that has not signed the provider before')
            [CompletionResult]::new('--replace', '--replace', [CompletionResultType]::ParameterName, 'Accept releases and tags that differ from those in the mirror')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would change, and change nothing')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Like `--dry-run`, but exit with 11 if anything would change')
            [CompletionResult]::new('--providers-only', '--providers-only', [CompletionResultType]::ParameterName, 'Do not copy modules')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror;export' {
            [CompletionResult]::new('--since', '--since', [CompletionResultType]::ParameterName, 'Leave out the packages that the other mirror has, according to `provender mirror receipt`')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror;import' {
            [CompletionResult]::new('--digest', '--digest', [CompletionResultType]::ParameterName, 'Digest that `mirror export` has printed [default: show it and ask, on a terminal]')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--to', '--to', [CompletionResultType]::ParameterName, 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--replace', '--replace', [CompletionResultType]::ParameterName, 'Accept releases and tags that differ from those in the mirror')
            [CompletionResult]::new('--accept-new-keys', '--accept-new-keys', [CompletionResultType]::ParameterName, 'Accept unsigned versions of a provider whose key the mirror has pinned')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Show what would change, and change nothing')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Like `--dry-run`, but exit with 11 if anything would change')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror;receipt' {
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;mirror;settings' {
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'The mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--include', '--include', [CompletionResultType]::ParameterName, 'Redirect this registry although that hides its other services; can be repeated')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--nginx', '--nginx', [CompletionResultType]::ParameterName, 'Print a `server` block for nginx instead')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;login' {
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'How long to wait for the browser, e.g. `90s`')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--no-browser', '--no-browser', [CompletionResultType]::ParameterName, 'Print the login URL instead of opening a browser')
            [CompletionResult]::new('--token-stdin', '--token-stdin', [CompletionResultType]::ParameterName, 'Read a token from standard input; needs HOST')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;check' {
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platforms that must be locked, e.g. `linux_amd64,darwin_arm64`; repeatable [default: those of the project file, or else the current one]')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Check only the root module in DIR; repeatable')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'Skip directories that match GLOB; repeatable')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take packages from this mirror, and trust its hashes')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Search for root modules even with `--root`')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Search for root modules even with `--root`')
            [CompletionResult]::new('--no-recursive', '--no-recursive', [CompletionResultType]::ParameterName, 'Check only the root module in `--chdir`')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;upgrade' {
            [CompletionResult]::new('--except', '--except', [CompletionResultType]::ParameterName, 'Keep the version of this provider, module, repository or call; repeatable')
            [CompletionResult]::new('--from', '--from', [CompletionResultType]::ParameterName, 'Take what the root module in DIR has locked, or those below DIR; a newer version stays')
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platforms to lock, e.g. `linux_amd64,darwin_arm64`; repeatable [default: as for `lock`]')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Use the root module in DIR, or if it is none, all below it; repeatable')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--denied', '--denied', [CompletionResultType]::ParameterName, 'Only leave the denied releases, for the nearest newer release, or else the nearest older one')
            [CompletionResult]::new('--major', '--major', [CompletionResultType]::ParameterName, 'Also take new major versions, or minor ones below 1.0, and raise upper bounds')
            [CompletionResult]::new('--patch', '--patch', [CompletionResultType]::ParameterName, 'Take only patch releases, such as 5.1.2 after 5.1.0')
            [CompletionResult]::new('--allow-downgrade', '--allow-downgrade', [CompletionResultType]::ParameterName, 'Also lower the packages that stand in the way of a named version, as little as possible')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--no-recursive', '--no-recursive', [CompletionResultType]::ParameterName, 'Use only the root module in `--chdir`, even if the project file has `recursive = true`')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Write nothing, and print a diff of the configuration')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Like `--dry-run`, but exit with 11 if a version would change')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;exec' {
            [CompletionResult]::new('--shims', '--shims', [CompletionResultType]::ParameterName, 'Write the shims into DIR instead, for programs that take a path, e.g. `TG_TF_PATH`')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--link-mode', '--link-mode', [CompletionResultType]::ParameterName, 'How to install providers from the cache (or `PROVENDER_LINK_MODE`) [default: auto]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('--expired-keys', '--expired-keys', [CompletionResultType]::ParameterName, 'How to treat signatures made by expired keys [default: as in Terraform or OpenTofu]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'json')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;outdated' {
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platforms that a new version needs, e.g. `linux_amd64,darwin_arm64`; repeatable [default: as for `lock`]')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Use the root module in DIR, or if it is none, all below it; repeatable')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Exit with 11 if the constraints allow a newer version, or if a locked branch has moved')
            [CompletionResult]::new('--all', '--all', [CompletionResultType]::ParameterName, 'Also list up-to-date and unchecked dependencies')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--no-recursive', '--no-recursive', [CompletionResultType]::ParameterName, 'Use only the root module in `--chdir`, even if the project file has `recursive = true`')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;diff' {
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;tree' {
            [CompletionResult]::new('-i', '-i', [CompletionResultType]::ParameterName, 'Show the modules that require and constrain this package')
            [CompletionResult]::new('--invert', '--invert', [CompletionResultType]::ParameterName, 'Show the modules that require and constrain this package')
            [CompletionResult]::new('--depth', '--depth', [CompletionResultType]::ParameterName, 'Show only this many levels below the root module, or with `--invert` above the package')
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Use the root module in DIR, or if it is none, all below it; repeatable')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--no-recursive', '--no-recursive', [CompletionResultType]::ParameterName, 'Use only the root module in `--chdir`, even if the project file has `recursive = true`')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;list' {
            [CompletionResult]::new('--root', '--root', [CompletionResultType]::ParameterName, 'Use the root module in DIR, or if it is none, all below it; repeatable')
            [CompletionResult]::new('--exclude', '--exclude', [CompletionResultType]::ParameterName, 'In a search, skip directories that match GLOB, e.g. `examples,modules/*`; repeatable')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--var', '--var', [CompletionResultType]::ParameterName, 'Set a variable that is used in module sources; repeatable')
            [CompletionResult]::new('--var-file', '--var-file', [CompletionResultType]::ParameterName, 'File with values of variables, like `terraform.tfvars`; repeatable')
            [CompletionResult]::new('--allow-env', '--allow-env', [CompletionResultType]::ParameterName, 'Let module sources and Terragrunt units read this environment variable')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('-r', '-r', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--recursive', '--recursive', [CompletionResultType]::ParameterName, 'Use all root modules in this directory and below')
            [CompletionResult]::new('--no-recursive', '--no-recursive', [CompletionResultType]::ParameterName, 'Use only the root module in `--chdir`, even if the project file has `recursive = true`')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--no-cache', '--no-cache', [CompletionResultType]::ParameterName, 'Do not read or write the package cache')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;serve' {
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Mirror to serve, instead of the argument')
            [CompletionResult]::new('--listen', '--listen', [CompletionResultType]::ParameterName, 'Address and port to listen on; `0.0.0.0:8080` accepts other machines, and port 0 picks a free one')
            [CompletionResult]::new('--tls-cert', '--tls-cert', [CompletionResultType]::ParameterName, 'PEM file with the server''s certificate chain, to serve https')
            [CompletionResult]::new('--tls-key', '--tls-key', [CompletionResultType]::ParameterName, 'PEM file with the private key of `--tls-cert`')
            [CompletionResult]::new('--upstream', '--upstream', [CompletionResultType]::ParameterName, 'Also pull from this registry or git server; implies `--pull-through`')
            [CompletionResult]::new('--list-ttl', '--list-ttl', [CompletionResultType]::ParameterName, 'How long an upstream''s version lists are used before it is asked again [default: 5m]')
            [CompletionResult]::new('--max-size', '--max-size', [CompletionResultType]::ParameterName, 'Keep the mirror''s packages within SIZE, e.g. `50GiB`, by evicting the least recently used pulled packages [default: no limit]')
            [CompletionResult]::new('--token-file', '--token-file', [CompletionResultType]::ParameterName, 'Require one of the tokens in this file, one per line; needs https or a loopback address')
            [CompletionResult]::new('--signing-secret-file', '--signing-secret-file', [CompletionResultType]::ParameterName, 'File with a secret that signs logins and the URLs of downloads (or the secret in `PROVENDER_SERVE_SIGNING_SECRET`); all replicas need the same secret')
            [CompletionResult]::new('--public-url', '--public-url', [CompletionResultType]::ParameterName, 'URL of the proxy or load balancer through which clients reach this server')
            [CompletionResult]::new('--access-log', '--access-log', [CompletionResultType]::ParameterName, 'Print a line for each request on standard output')
            [CompletionResult]::new('--oidc-issuer', '--oidc-issuer', [CompletionResultType]::ParameterName, 'Require a login, and offer `terraform login` with the accounts of this OIDC issuer')
            [CompletionResult]::new('--oidc-client-id', '--oidc-client-id', [CompletionResultType]::ParameterName, 'Client id of this server at the issuer')
            [CompletionResult]::new('--oidc-client-secret-file', '--oidc-client-secret-file', [CompletionResultType]::ParameterName, 'File with the client secret (or the secret in `PROVENDER_SERVE_OIDC_CLIENT_SECRET`)')
            [CompletionResult]::new('--oidc-claim', '--oidc-claim', [CompletionResultType]::ParameterName, 'Claim that a user must have, e.g. `groups=engineering`')
            [CompletionResult]::new('--oidc-scope', '--oidc-scope', [CompletionResultType]::ParameterName, 'Scope to request besides `openid`; can be repeated [default: `email`, `profile` and the names of the claims, if the issuer lists them]')
            [CompletionResult]::new('--login-ttl', '--login-ttl', [CompletionResultType]::ParameterName, 'How long a login lasts [default: 1d]')
            [CompletionResult]::new('--max-upload-size', '--max-upload-size', [CompletionResultType]::ParameterName, 'Largest release that a token may publish')
            [CompletionResult]::new('--keys', '--keys', [CompletionResultType]::ParameterName, 'File that lists the signing keys of providers, as `mirror --keys` writes it')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--pull-through', '--pull-through', [CompletionResultType]::ParameterName, 'Add requested packages to the mirror, from the two public registries and `github.com`')
            [CompletionResult]::new('--no-default-upstreams', '--no-default-upstreams', [CompletionResultType]::ParameterName, 'Pull only from the hosts of `--upstream`')
            [CompletionResult]::new('--open-public-packages', '--open-public-packages', [CompletionResultType]::ParameterName, 'Require no token for the providers and modules of the two public registries')
            [CompletionResult]::new('--public-fallback', '--public-fallback', [CompletionResultType]::ParameterName, 'Serve public packages under this server''s name, except in your own namespaces')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'json')
            [CompletionResult]::new('--trust-filenames', '--trust-filenames', [CompletionResultType]::ParameterName, 'Accept archives with unusual file names')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;publish' {
            [CompletionResult]::new('--from', '--from', [CompletionResultType]::ParameterName, 'Publish all versions that this registry has, instead of a directory')
            [CompletionResult]::new('--include', '--include', [CompletionResultType]::ParameterName, 'Also publish this file or directory of a module, which git ignores or does not track; repeatable')
            [CompletionResult]::new('--key', '--key', [CompletionResultType]::ParameterName, 'Public key that has signed the provider, from `gpg --armor --export`')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Write to this directory, bucket or OCI registry instead of uploading')
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('--allow-host', '--allow-host', [CompletionResultType]::ParameterName, 'Use your credentials and network for HOST or HOST/PATH, even if a third party links to it; repeatable')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--accept-new-keys', '--accept-new-keys', [CompletionResultType]::ParameterName, 'Accept a key that has not signed this provider before; needs `--mirror` or `--from`')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'Check and list the files, without contacting the destination')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;logout' {
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;auth' {
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('login', 'login', [CompletionResultType]::ParameterValue, 'Same as `provender login`')
            [CompletionResult]::new('logout', 'logout', [CompletionResultType]::ParameterValue, 'Same as `provender logout`')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'List the credentials source used for each host, without showing tokens')
            [CompletionResult]::new('token', 'token', [CompletionResultType]::ParameterValue, 'Print the token for a host, for scripts')
            [CompletionResult]::new('install-helper', 'install-helper', [CompletionResultType]::ParameterValue, 'Install `provender` as a credentials helper for `terraform` and `tofu`')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'provender;auth;login' {
            [CompletionResult]::new('--timeout', '--timeout', [CompletionResultType]::ParameterName, 'How long to wait for the browser, e.g. `90s`')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--no-browser', '--no-browser', [CompletionResultType]::ParameterName, 'Print the login URL instead of opening a browser')
            [CompletionResult]::new('--token-stdin', '--token-stdin', [CompletionResultType]::ParameterName, 'Read a token from standard input; needs HOST')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;auth;logout' {
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;auth;status' {
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;auth;token' {
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'json')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;auth;install-helper' {
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;auth;help' {
            [CompletionResult]::new('login', 'login', [CompletionResultType]::ParameterValue, 'Same as `provender login`')
            [CompletionResult]::new('logout', 'logout', [CompletionResultType]::ParameterValue, 'Same as `provender logout`')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'List the credentials source used for each host, without showing tokens')
            [CompletionResult]::new('token', 'token', [CompletionResultType]::ParameterValue, 'Print the token for a host, for scripts')
            [CompletionResult]::new('install-helper', 'install-helper', [CompletionResultType]::ParameterValue, 'Install `provender` as a credentials helper for `terraform` and `tofu`')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'provender;auth;help;login' {
            break
        }
        'provender;auth;help;logout' {
            break
        }
        'provender;auth;help;status' {
            break
        }
        'provender;auth;help;token' {
            break
        }
        'provender;auth;help;install-helper' {
            break
        }
        'provender;auth;help;help' {
            break
        }
        'provender;versions' {
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;explain' {
            [CompletionResult]::new('--platform', '--platform', [CompletionResultType]::ParameterName, 'Platform, e.g. `linux_amd64` [default: the current one]')
            [CompletionResult]::new('--mirror', '--mirror', [CompletionResultType]::ParameterName, 'Take providers and modules from this mirror [default: `PROVENDER_MIRROR`, or else `mirror` in the project file]')
            [CompletionResult]::new('--min-age', '--min-age', [CompletionResultType]::ParameterName, 'Only choose releases at least this old, e.g. `7d` or `12h`')
            [CompletionResult]::new('--ca-file', '--ca-file', [CompletionResultType]::ParameterName, 'Trust these CA certificates besides the system''s; repeatable')
            [CompletionResult]::new('--client-cert', '--client-cert', [CompletionResultType]::ParameterName, 'Certificate for servers that ask for one; needs `--client-key`')
            [CompletionResult]::new('--client-key', '--client-key', [CompletionResultType]::ParameterName, 'Private key of `--client-cert`, unencrypted')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--no-mirror', '--no-mirror', [CompletionResultType]::ParameterName, 'Ignore a configured mirror (or `PROVENDER_NO_MIRROR=1`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;cache' {
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('info', 'info', [CompletionResultType]::ParameterValue, 'Show the contents, location and size of the package cache')
            [CompletionResult]::new('dir', 'dir', [CompletionResultType]::ParameterValue, 'Print the directory of the package cache')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Check every file in the package cache for damage')
            [CompletionResult]::new('gc', 'gc', [CompletionResultType]::ParameterValue, 'Delete packages from the cache')
            [CompletionResult]::new('clean', 'clean', [CompletionResultType]::ParameterValue, 'Delete all packages from the cache')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'provender;cache;info' {
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;cache;dir' {
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;cache;verify' {
            [CompletionResult]::new('-j', '-j', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--jobs', '--jobs', [CompletionResultType]::ParameterName, 'Packages to download or check at the same time [default: 24]')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;cache;gc' {
            [CompletionResult]::new('--max-size', '--max-size', [CompletionResultType]::ParameterName, 'Delete the least recently used packages until the cache is at most SIZE, e.g. `5GiB`')
            [CompletionResult]::new('--unused-for', '--unused-for', [CompletionResultType]::ParameterName, 'Delete packages that were not used for this long, e.g. `30d` or `2h`')
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--dry-run', '--dry-run', [CompletionResultType]::ParameterName, 'List the packages to delete, and delete nothing')
            [CompletionResult]::new('--check', '--check', [CompletionResultType]::ParameterName, 'Like `--dry-run`, but exit with 11 if a package would be deleted')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;cache;clean' {
            [CompletionResult]::new('--cache-dir', '--cache-dir', [CompletionResultType]::ParameterName, 'Directory of the package cache (or `PROVENDER_CACHE_DIR`) [default: `provender` in the user''s cache directory]')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'Short for `--format json`')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;cache;help' {
            [CompletionResult]::new('info', 'info', [CompletionResultType]::ParameterValue, 'Show the contents, location and size of the package cache')
            [CompletionResult]::new('dir', 'dir', [CompletionResultType]::ParameterValue, 'Print the directory of the package cache')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Check every file in the package cache for damage')
            [CompletionResult]::new('gc', 'gc', [CompletionResultType]::ParameterValue, 'Delete packages from the cache')
            [CompletionResult]::new('clean', 'clean', [CompletionResultType]::ParameterValue, 'Delete all packages from the cache')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'provender;cache;help;info' {
            break
        }
        'provender;cache;help;dir' {
            break
        }
        'provender;cache;help;verify' {
            break
        }
        'provender;cache;help;gc' {
            break
        }
        'provender;cache;help;clean' {
            break
        }
        'provender;cache;help;help' {
            break
        }
        'provender;completions' {
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'json')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;man' {
            [CompletionResult]::new('--format', '--format', [CompletionResultType]::ParameterName, 'Format of the result on stdout')
            [CompletionResult]::new('-C', '-C ', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--chdir', '--chdir', [CompletionResultType]::ParameterName, 'Run as if `provender` was started in DIR (the root module)')
            [CompletionResult]::new('--config', '--config', [CompletionResultType]::ParameterName, 'Project file (or `PROVENDER_CONFIG`) [default: `provender.hcl` in `--chdir` or above, up to the top of the repository]')
            [CompletionResult]::new('--tool', '--tool', [CompletionResultType]::ParameterName, 'Tool to act for')
            [CompletionResult]::new('--color', '--color', [CompletionResultType]::ParameterName, 'When to use colours (see also `NO_COLOR`, `CLICOLOR_FORCE`)')
            [CompletionResult]::new('--json', '--json', [CompletionResultType]::ParameterName, 'json')
            [CompletionResult]::new('--offline', '--offline', [CompletionResultType]::ParameterName, 'Do not use the network')
            [CompletionResult]::new('-q', '-q', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('--quiet', '--quiet', [CompletionResultType]::ParameterName, 'Print only errors and requested output, such as the list of `versions`')
            [CompletionResult]::new('-v', '-v', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--verbose', '--verbose', [CompletionResultType]::ParameterName, 'Print decisions and requests; use twice to add headers (never secrets)')
            [CompletionResult]::new('--no-progress', '--no-progress', [CompletionResultType]::ParameterName, 'Do not show progress bars')
            [CompletionResult]::new('-h', '-h', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            [CompletionResult]::new('--help', '--help', [CompletionResultType]::ParameterName, 'Print help (see more with ''--help'')')
            break
        }
        'provender;help' {
            [CompletionResult]::new('install', 'install', [CompletionResultType]::ParameterValue, 'Install providers and modules, as `terraform init` does')
            [CompletionResult]::new('lock', 'lock', [CompletionResultType]::ParameterValue, 'Lock providers, for several platforms at once, and modules')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Verify lock files and installed packages')
            [CompletionResult]::new('mirror', 'mirror', [CompletionResultType]::ParameterValue, 'Add providers and modules to a mirror')
            [CompletionResult]::new('login', 'login', [CompletionResultType]::ParameterValue, 'Log in to a registry, also for `terraform` and `tofu`')
            [CompletionResult]::new('check', 'check', [CompletionResultType]::ParameterValue, 'Check the lock files of a pull request')
            [CompletionResult]::new('upgrade', 'upgrade', [CompletionResultType]::ParameterValue, 'Upgrade the versions in the configuration, and lock them')
            [CompletionResult]::new('exec', 'exec', [CompletionResultType]::ParameterValue, 'Run a command whose `terraform init` uses `provender`')
            [CompletionResult]::new('outdated', 'outdated', [CompletionResultType]::ParameterValue, 'Show which providers and modules have newer versions')
            [CompletionResult]::new('diff', 'diff', [CompletionResultType]::ParameterValue, 'Show which locked packages differ between git revisions')
            [CompletionResult]::new('tree', 'tree', [CompletionResultType]::ParameterValue, 'Show the modules and providers of a root module as a tree')
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List locked and installed packages, or print an SBOM')
            [CompletionResult]::new('serve', 'serve', [CompletionResultType]::ParameterValue, 'Serve a mirror to unmodified `terraform`, `tofu` and `git`')
            [CompletionResult]::new('publish', 'publish', [CompletionResultType]::ParameterValue, 'Publish your own module or provider')
            [CompletionResult]::new('logout', 'logout', [CompletionResultType]::ParameterValue, 'Remove the stored token of a host')
            [CompletionResult]::new('auth', 'auth', [CompletionResultType]::ParameterValue, 'Manage credentials: `status`, `token`, `install-helper`')
            [CompletionResult]::new('versions', 'versions', [CompletionResultType]::ParameterValue, 'List the available versions of a provider, module or repository')
            [CompletionResult]::new('explain', 'explain', [CompletionResultType]::ParameterValue, 'Show where a provider would be downloaded from, and why')
            [CompletionResult]::new('cache', 'cache', [CompletionResultType]::ParameterValue, 'Manage the cache: `info`, `dir`, `verify`, `gc`, `clean`')
            [CompletionResult]::new('completions', 'completions', [CompletionResultType]::ParameterValue, 'Print the completion script for a shell')
            [CompletionResult]::new('man', 'man', [CompletionResultType]::ParameterValue, 'Print the manual page, or write all pages into a directory')
            [CompletionResult]::new('help', 'help', [CompletionResultType]::ParameterValue, 'Print this message or the help of the given subcommand(s)')
            break
        }
        'provender;help;install' {
            break
        }
        'provender;help;lock' {
            break
        }
        'provender;help;verify' {
            break
        }
        'provender;help;mirror' {
            [CompletionResult]::new('list', 'list', [CompletionResultType]::ParameterValue, 'List the providers and modules in a mirror')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Verify a mirror, or check that it has the locked packages')
            [CompletionResult]::new('prune', 'prune', [CompletionResultType]::ParameterValue, 'Remove unused versions from a mirror')
            [CompletionResult]::new('delete', 'delete', [CompletionResultType]::ParameterValue, 'Delete a published version, or the files of a denied package')
            [CompletionResult]::new('copy', 'copy', [CompletionResultType]::ParameterValue, 'Copy everything from one mirror to another')
            [CompletionResult]::new('export', 'export', [CompletionResultType]::ParameterValue, 'Write a mirror into one file, to cross an air gap')
            [CompletionResult]::new('import', 'import', [CompletionResultType]::ParameterValue, 'Verify an exported file, and add its contents to a mirror')
            [CompletionResult]::new('receipt', 'receipt', [CompletionResultType]::ParameterValue, 'List a mirror''s packages in a file, for `export --since`')
            [CompletionResult]::new('settings', 'settings', [CompletionResultType]::ParameterValue, 'Print the settings for clients of a mirror on a web server')
            break
        }
        'provender;help;mirror;list' {
            break
        }
        'provender;help;mirror;verify' {
            break
        }
        'provender;help;mirror;prune' {
            break
        }
        'provender;help;mirror;delete' {
            break
        }
        'provender;help;mirror;copy' {
            break
        }
        'provender;help;mirror;export' {
            break
        }
        'provender;help;mirror;import' {
            break
        }
        'provender;help;mirror;receipt' {
            break
        }
        'provender;help;mirror;settings' {
            break
        }
        'provender;help;login' {
            break
        }
        'provender;help;check' {
            break
        }
        'provender;help;upgrade' {
            break
        }
        'provender;help;exec' {
            break
        }
        'provender;help;outdated' {
            break
        }
        'provender;help;diff' {
            break
        }
        'provender;help;tree' {
            break
        }
        'provender;help;list' {
            break
        }
        'provender;help;serve' {
            break
        }
        'provender;help;publish' {
            break
        }
        'provender;help;logout' {
            break
        }
        'provender;help;auth' {
            [CompletionResult]::new('login', 'login', [CompletionResultType]::ParameterValue, 'Same as `provender login`')
            [CompletionResult]::new('logout', 'logout', [CompletionResultType]::ParameterValue, 'Same as `provender logout`')
            [CompletionResult]::new('status', 'status', [CompletionResultType]::ParameterValue, 'List the credentials source used for each host, without showing tokens')
            [CompletionResult]::new('token', 'token', [CompletionResultType]::ParameterValue, 'Print the token for a host, for scripts')
            [CompletionResult]::new('install-helper', 'install-helper', [CompletionResultType]::ParameterValue, 'Install `provender` as a credentials helper for `terraform` and `tofu`')
            break
        }
        'provender;help;auth;login' {
            break
        }
        'provender;help;auth;logout' {
            break
        }
        'provender;help;auth;status' {
            break
        }
        'provender;help;auth;token' {
            break
        }
        'provender;help;auth;install-helper' {
            break
        }
        'provender;help;versions' {
            break
        }
        'provender;help;explain' {
            break
        }
        'provender;help;cache' {
            [CompletionResult]::new('info', 'info', [CompletionResultType]::ParameterValue, 'Show the contents, location and size of the package cache')
            [CompletionResult]::new('dir', 'dir', [CompletionResultType]::ParameterValue, 'Print the directory of the package cache')
            [CompletionResult]::new('verify', 'verify', [CompletionResultType]::ParameterValue, 'Check every file in the package cache for damage')
            [CompletionResult]::new('gc', 'gc', [CompletionResultType]::ParameterValue, 'Delete packages from the cache')
            [CompletionResult]::new('clean', 'clean', [CompletionResultType]::ParameterValue, 'Delete all packages from the cache')
            break
        }
        'provender;help;cache;info' {
            break
        }
        'provender;help;cache;dir' {
            break
        }
        'provender;help;cache;verify' {
            break
        }
        'provender;help;cache;gc' {
            break
        }
        'provender;help;cache;clean' {
            break
        }
        'provender;help;completions' {
            break
        }
        'provender;help;man' {
            break
        }
        'provender;help;help' {
            break
        }
    })

    $completions.Where{ $_.CompletionText -like "$wordToComplete*" } |
        Sort-Object -Property ListItemText
}
