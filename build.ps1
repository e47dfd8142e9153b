<#
.SYNOPSIS
    Builds etcd-monitor on Windows, like the Makefile on other systems.
.DESCRIPTION
    Commands: build, build-all, clean, deps, deps-update, test, coverage, fmt,
    run, benchmark, help.

    `test` and `coverage` run only the packages whose tests are known to pass on
    Windows. For the others, run `make test` on Linux or in WSL.

    This script is written for Windows PowerShell 5.1 and later. It is tested with
    PowerShell 7 on Linux, but not on Windows itself.
.EXAMPLE
    .\build.ps1 -Command build
.EXAMPLE
    .\build.ps1 -Command run -Endpoints etcd-1:2379,etcd-2:2379
#>
[CmdletBinding()]
param(
    [Parameter(Position = 0)]
    [ValidateSet('build', 'build-all', 'clean', 'deps', 'deps-update', 'test', 'coverage', 'fmt', 'run', 'benchmark', 'help')]
    [string]$Command = 'build',
    [ValidateSet('windows', 'linux', 'darwin')]
    [string]$Platform = 'windows',
    [ValidateSet('amd64', 'arm64')]
    [string]$Arch = 'amd64',
    # The default is the content of the file VERSION.
    [string]$Version,
    [string[]]$Endpoints = 'localhost:2379',
    [int]$ApiPort = 8080
)

Set-StrictMode -Version Latest
$ErrorActionPreference = 'Stop'

# This cannot be the parameter's default, because Windows PowerShell does not always set $PSScriptRoot there.
if (-not $Version) {
    $Version = Get-Content -LiteralPath (Join-Path $PSScriptRoot 'VERSION') -TotalCount 1
}

# make test-wine runs the tests of these packages as Windows programs.
$TestedPackages = @(
    './benchmark'
    './collector'
    './internal/base/logging'
    './internal/cluster'
    './internal/collect/membermetrics'
    './internal/collect/observe'
    './internal/judge/cause'
    './internal/judge/check'
    './internal/judge/space'
    './internal/keep/store'
)

function Test-Program([string]$Name) {
    [bool](Get-Command $Name -CommandType Application -ErrorAction Ignore)
}

# Invoke-Program runs a program. If it fails, the script exits with the program's exit code.
function Invoke-Program([string]$Name, [string[]]$Arguments) {
    # If the output is redirected, Windows PowerShell would treat any line on standard error as fatal.
    $ErrorActionPreference = 'Continue'
    & $Name @Arguments
    if ($LASTEXITCODE -ne 0) { exit $LASTEXITCODE }
}

function Invoke-Go {
    if (-not (Test-Program go)) { throw 'Go is not installed, or not in the PATH.' }

    Invoke-Program go $args
}

# Read-Git must not be called Get-Git, which PowerShell would run in place of a missing git.
function Read-Git {
    if (-not (Test-Program git)) { return 'unknown' }

    # git fails in a source archive, which has no repository. Windows PowerShell would treat its
    # error output as fatal.
    $ErrorActionPreference = 'Continue'
    $out = & git @args 2>$null
    if ($LASTEXITCODE -eq 0) { "$out" } else { 'unknown' }
}

function Invoke-Tests {
    Write-Host "Testing only the $($TestedPackages.Count) packages known to pass on Windows. For all tests, run make test on Linux or in WSL."
    Invoke-Go test -short @args @TestedPackages
}

function Build([string]$Os, [string]$Cpu, [string]$Output) {
    $v = 'github.com/prometheus/common/version'
    $date = Read-Git log -1 --format=%cd --date=format:%Y%m%d-%H:%M:%S
    # A space would split the linker flag.
    $user = "$env:USERNAME@$env:COMPUTERNAME" -replace '\s', '_'
    $ldflags = "-s -w -X $v.Version=$Version -X $v.Revision=$(Read-Git rev-parse HEAD) " +
        "-X $v.Branch=$(Read-Git rev-parse --abbrev-ref HEAD) " +
        "-X $v.BuildUser=$user -X $v.BuildDate=$date"
    $before = $env:GOOS, $env:GOARCH, $env:CGO_ENABLED
    try {
        $env:GOOS, $env:GOARCH, $env:CGO_ENABLED = $Os, $Cpu, '0'
        # These flags match tools/compile.sh, so both share Go's build cache.
        Invoke-Go build -trimpath '-buildvcs=false' '-gcflags=all=-dwarf=false' -ldflags $ldflags -o $Output ./cmd/etcd-monitor
    }
    finally {
        $env:GOOS, $env:GOARCH, $env:CGO_ENABLED = $before
    }
    Write-Host "built $Output"
}

function Get-Binary([string]$Os) { if ($Os -eq 'windows') { 'bin/etcd-monitor.exe' } else { "bin/etcd-monitor-$Os-$Arch" } }

# Invoke-Monitor builds etcd-monitor for this operating system and runs it.
function Invoke-Monitor([string[]]$Flags) {
    $os = Invoke-Go env GOHOSTOS
    $binary = Get-Binary $os
    Build $os $Arch $binary

    $list = $Endpoints -join ','
    Invoke-Program "./$binary" (@("--endpoints=$list") + $Flags)
}

# A script shares its working directory with the calling shell, so the directory is restored afterwards.
Push-Location -LiteralPath $PSScriptRoot
try {
    switch ($Command) {
        'build' { Build $Platform $Arch (Get-Binary $Platform) }
        'build-all' { foreach ($os in 'windows', 'linux', 'darwin') { Build $os $Arch (Get-Binary $os) } }
        'clean' {
            foreach ($path in 'bin', '.build', 'coverage.out', 'coverage.html') {
                if (Test-Path $path) { Remove-Item -Recurse -Force $path }
            }
        }
        'deps' { Invoke-Go mod download; Invoke-Go mod verify }
        'deps-update' { Invoke-Go get -u ./...; Invoke-Go mod tidy }
        'test' { Invoke-Tests }
        'coverage' {
            Invoke-Tests -coverprofile coverage.out
            Invoke-Go tool cover -html coverage.out -o coverage.html
            Invoke-Go tool cover -func coverage.out
        }
        'fmt' { Invoke-Go fmt ./... }
        'run' { Invoke-Monitor "--api-port=$ApiPort" }
        'benchmark' { Invoke-Monitor '--run-benchmark', '--benchmark-type=mixed', '--benchmark-ops=10000' }
        'help' { Get-Help $PSCommandPath -Detailed }
    }
}
finally {
    Pop-Location
}
