<#
.SYNOPSIS
    Builds etcd-monitor on Windows, like the Makefile on other systems.
.DESCRIPTION
    Commands: build, build-all, clean, deps, deps-update, test, coverage, fmt,
    run, benchmark, help. Tests that start real etcd members need POSIX signals,
    so `test` and `coverage` skip them.

    This script is tested with PowerShell on Linux, but not on Windows itself.
.EXAMPLE
    .\build.ps1 -Command build
.EXAMPLE
    .\build.ps1 -Command run -Endpoints localhost:2379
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
    [string]$Version = (Get-Content (Join-Path $PSScriptRoot 'VERSION') -TotalCount 1),
    [string]$Endpoints = 'localhost:2379',
    [int]$ApiPort = 8080
)

Set-StrictMode -Version Latest
$ErrorActionPreference = 'Stop'
Set-Location $PSScriptRoot

# Invoke-Go runs go and ends the script with its exit code if that is not 0.
function Invoke-Go {
    & go @args
    if ($LASTEXITCODE -ne 0) { exit $LASTEXITCODE }
}

function Get-Git {
    # A source archive has no repository. Windows PowerShell would treat git's complaint as fatal.
    $ErrorActionPreference = 'Continue'
    $out = & git @args 2>$null
    if ($LASTEXITCODE -eq 0) { "$out" } else { 'unknown' }
}

function Build([string]$Os, [string]$Cpu, [string]$Output) {
    $v = 'github.com/prometheus/common/version'
    $date = Get-Git log -1 --format=%cd --date=format:%Y%m%d-%H:%M:%S
    # A space would split the linker flag.
    $user = "$env:USERNAME@$env:COMPUTERNAME" -replace '\s', '_'
    $ldflags = "-s -w -X $v.Version=$Version -X $v.Revision=$(Get-Git rev-parse HEAD) " +
        "-X $v.Branch=$(Get-Git rev-parse --abbrev-ref HEAD) " +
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

# Invoke-Monitor builds etcd-monitor for this operating system, runs it and exits with its exit code.
function Invoke-Monitor([string[]]$Flags) {
    $os = Invoke-Go env GOHOSTOS
    $binary = Get-Binary $os
    Build $os $Arch $binary

    & "./$binary" "--endpoints=$Endpoints" @Flags
    exit $LASTEXITCODE
}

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
    'test' { Invoke-Go test -short ./... }
    'coverage' {
        Invoke-Go test -short -coverprofile coverage.out ./...
        Invoke-Go tool cover -html coverage.out -o coverage.html
        Invoke-Go tool cover -func coverage.out
    }
    'fmt' { Invoke-Go fmt ./... }
    'run' { Invoke-Monitor "--api-port=$ApiPort" }
    'benchmark' { Invoke-Monitor '--run-benchmark', '--benchmark-type=mixed', '--benchmark-ops=10000' }
    'help' { Get-Help $PSCommandPath -Detailed }
}
